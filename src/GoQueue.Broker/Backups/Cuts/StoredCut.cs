using System.Buffers;
using System.Globalization;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Core.Tiering;
using GoQueue.Partitions;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>One backup in a location, with its manifest. Throws <see cref="BackupException"/>.</summary>
internal sealed record StoredCut(BackupStore Store, CutName Name, CutManifest Manifest)
{
    /// <summary>A manifest that was modified this long after its backup's time has probably been copied or rewritten.</summary>
    private const long MaxDurationMillis = 3_600_000;

    public static async Task<StoredCut> OpenAsync(BackupStore store, CutName name, CancellationToken cancellationToken) =>
        new(store, name, await store.ReadAsync(name, cancellationToken));

    /// <summary>Opens a backup, and tells the operator how to proceed if its manifest is corrupt.</summary>
    public static async Task<StoredCut> OpenForRestoreAsync(BackupStore store, CutName name, CancellationToken cancellationToken)
    {
        Result<StoredCut> opened = await BackupSteps.CatchAsync(() => OpenAsync(store, name, cancellationToken));
        return opened.Error.Code == ErrorCode.CorruptLog
            ? throw new BackupException(
                ErrorCode.CorruptLog,
                $"backup {name.Id} cannot restore any topic: {opened.Error.Detail}; choose another backup with --backup"
            )
            : opened.OrThrow();
    }

    /// <summary>Returns the backups that a request selects by id or by time, oldest first. Fails if there is none.</summary>
    public static async Task<CutName[]> SelectAsync(BackupStore store, BackupJobRequest request, CancellationToken cancellationToken)
    {
        CutName[] all = await store.ListCutsAsync(cancellationToken);
        string id = request.Backup.Trim();
        CutName[] cuts = Array.FindAll(all, cut => (id.Length == 0 || cut.Id == id) && (request.At is not { } at || cut.Time <= at));

        // The exact time of a backup identifies that backup.
        while (
            request.At is { } limit
            && cuts is [.. var earlier, var last]
            && last.Time != limit
            && await EndOfAsync(store, last, cancellationToken) > limit
        )
        {
            cuts = earlier;
        }

        string problem =
            all.Length == 0 ? "complete backup"
            : request.At is { } time
                ? $"backup that ended at or before {Format(time)}; the oldest is from {Format(all.Min(static cut => cut.Time))}"
            : $"backup {id}; see `goqueue backup list`";
        return cuts.Length > 0 ? cuts : throw new BackupException(ErrorCode.InvalidArgument, $"{store.Url} has no {problem}");
    }

    public static string Format(UnixMillis time) =>
        DateTimeOffset.FromUnixTimeMilliseconds(time.Value).ToString("u", CultureInfo.InvariantCulture);

    public string KeyOf(BackupPart part) => Manifest.Locate(Name.Generation, part).Key;

    /// <summary>Returns whether the content of an object has a part intact.</summary>
    public bool IsIn(byte[] bytes, BackupPart part) =>
        Manifest.Packed.TryGetValue(part, out PackSlot slot)
            ? slot.Position + part.Size <= bytes.Length && BackupPart.Of(part.Cut, bytes.AsSpan(slot.Position, part.Size)) == part
            : BackupPart.Of(part.Cut, bytes) == part;

    public Task<byte[]> ReadAsync(BackupPart part, CancellationToken cancellationToken) =>
        Store.ReadAsync(Manifest.Locate(Name.Generation, part), part, cancellationToken);

    /// <summary>Returns the state in a copy's snapshot; empty if the copy has none.</summary>
    public async Task<PartitionState> ReadStateAsync(PartitionCopy copy, CancellationToken cancellationToken)
    {
        ArrayBufferWriter<byte> snapshot = new();
        foreach (BackupPart part in copy.State)
        {
            byte[] bytes = await ReadAsync(part, cancellationToken);
            snapshot.Write(bytes);
        }

        return copy.Head.StateAt.IsNone
            ? new PartitionState()
            : PartitionState.ReadSnapshot(snapshot.WrittenSpan, copy.Head.StateAt).OrThrow();
    }

    /// <summary>Returns the ranges in a copy's snapshot, which finds the earlier ranges even if the last one is damaged.</summary>
    public async Task<TierManifest> ReadRangesAsync(PartitionCopy copy, CancellationToken cancellationToken) =>
        copy.LastRange is null || copy.Head.StateAt.IsNone ? copy.Ranges : (await ReadStateAsync(copy, cancellationToken)).Tier.Manifest;

    /// <summary>Describes the partitions that were unavailable during the backup.</summary>
    public IEnumerable<string> DescribeOutdated(Func<TopicId, bool> selects) =>
        from copy in Manifest.Partitions.IntersectBy(Manifest.Outdated, static copy => copy.Partition)
        where selects(copy.Partition.Topic)
        select $"{Manifest.Describe(copy.Partition)} was unavailable or unreadable, so backup {Name.Id} has "
            + (copy.Epoch == LeaderEpoch.None ? "none of its messages" : $"its state of {Format(copy.Head.Time)}");

    /// <summary>A manifest below format level 4 lacks its end time, so the time of its upload serves instead.</summary>
    private static async Task<UnixMillis> EndOfAsync(BackupStore store, CutName name, CancellationToken cancellationToken)
    {
        CutManifest manifest = (await OpenForRestoreAsync(store, name, cancellationToken)).Manifest;
        if (manifest.Details is { } details)
        {
            return details.End;
        }

        List<StoredObject> uploaded = await store.ListAsync(name.Key, cancellationToken);
        return uploaded
            .Select(static one => one.Modified)
            .Where(time => time.Value - name.Time.Value < MaxDurationMillis)
            .Concat(manifest.Partitions.Select(static copy => copy.Head.Time))
            .Append(name.Time)
            .Max();
    }
}
