using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The progress or the result of a backup job. An unfinished job has only its id and the fields of <see cref="BackupProgress"/>.</summary>
public sealed record BackupReport
{
    private const int MaxNames = 20;

    public Guid Job { get; init; }

    public bool IsFinished { get; init; }

    public string Url { get; init; } = string.Empty;

    public string Backup { get; init; } = string.Empty;

    /// <summary>The cluster that was backed up.</summary>
    public string ClusterId { get; init; } = string.Empty;

    /// <summary>The backup has everything that was acknowledged before this time.</summary>
    public UnixMillis Time { get; init; }

    public int Topics { get; init; }

    public int Groups { get; init; }

    /// <summary>The number of partitions whose messages are in the backup.</summary>
    public int Partitions { get; init; }

    public int PartitionsDone { get; init; }

    /// <summary>The size of the backup without its tiered ranges. A restore writes about this much for each replica.</summary>
    public long LocalBytes { get; init; }

    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>What is missing, corrupt or outdated. Only jobs that need format level 3 report damage instead of failing.</summary>
    public IReadOnlyList<string> Damage { get; init; } = [];

    internal static BackupReport Of(StoredCut cut) => Of(cut.Store, cut.Name, cut.Manifest);

    internal static IEnumerable<string> Shorten(string[] items) =>
        items.Length <= MaxNames ? items : items.Take(MaxNames).Append($"and {items.Length - MaxNames} more");

    private static BackupReport Of(BackupStore store, CutName name, CutManifest manifest) =>
        new()
        {
            IsFinished = true,
            Url = store.Url,
            Backup = name.Id,
            ClusterId = manifest.Image.ClusterId ?? string.Empty,
            Time = name.Time,
            Topics = manifest.Image.TopicCount,
            Groups = manifest.Image.Groups.Count,
            Partitions = manifest.Partitions.Length,
            PartitionsDone = manifest.Partitions.Length,
            LocalBytes = manifest.Parts.Sum(static part => (long)part.Size),
            Warnings = manifest.EmptyTopics.Select(static topic => topic.Name).ToArray() is [_, ..] empty
                ? [$"the backup has no messages of these topics, so a restore leaves them empty: {string.Join(", ", empty)}"]
                : [],
        };

    internal SharedBuffer Encode()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteGuid(Job);
        to.WriteBoolean(IsFinished);
        Array.ForEach([Url, Backup, ClusterId], to.WriteUtf8);
        to.WriteInt64(Time.Value);
        Array.ForEach([Topics, Groups, Partitions, PartitionsDone], to.WriteInt32);
        to.WriteInt64(LocalBytes);
        to.WriteList(Warnings, to.WriteUtf8);
        if (Damage.Count > 0)
        {
            to.WriteList(Damage, to.WriteUtf8);
        }

        return SharedBuffer.CopyOf(to.WrittenSpan);
    }

    internal static Result<BackupReport> Read(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        BackupReport report = new()
        {
            Job = from.ReadGuid(),
            IsFinished = from.ReadBoolean(),
            Url = from.ReadUtf8(),
            Backup = from.ReadUtf8(),
            ClusterId = from.ReadUtf8(),
            Time = new UnixMillis(from.ReadNumber()),
            Topics = from.ReadInt32(),
            Groups = from.ReadInt32(),
            Partitions = from.ReadInt32(),
            PartitionsDone = from.ReadInt32(),
            LocalBytes = from.ReadNumber(),
            Warnings = from.ReadList(CutFields.ReadUtf8),
            Damage = from.IsAtEnd ? [] : from.ReadList(CutFields.ReadUtf8),
        };
        return from.IsAtEnd ? report : new Error(ErrorCode.MalformedRequest, "the controller's backup report is malformed");
    }
}
