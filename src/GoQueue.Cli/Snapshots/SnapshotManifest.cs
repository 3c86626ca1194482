using System.Text.Json;
using System.Text.Json.Serialization;
using GoQueue.Cli.Backups;
using GoQueue.Cli.Failures;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Snapshots;

/// <summary>
/// The file <c>snapshot.json</c> (docs/internals/formats/backup.md). It is written last, so a directory without it is incomplete.
/// </summary>
internal sealed record SnapshotManifest
{
    public const string FileName = "snapshot.json";

    /// <summary>Messages as JSON lines, which a restore publishes again.</summary>
    public const int JsonFormat = 1;

    /// <summary>The stored state of the partitions and the metadata.</summary>
    public const int NativeFormat = 2;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        NewLine = "\n",
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) },
    };

    public int Format { get; init; } = JsonFormat;

    /// <summary>Identifies a native snapshot.</summary>
    public string? Id { get; init; }

    /// <summary>The state that the snapshot does not contain.</summary>
    public IReadOnlyList<string> Omitted { get; init; } = [];

    public required DateTimeOffset Created { get; init; }

    public string? Cluster { get; init; }

    public required IReadOnlyList<SnapshotTopic> Topics { get; init; }

    public required IReadOnlyList<SnapshotGroup> Groups { get; init; }

    /// <summary>Cluster-wide resources; null in a snapshot of selected topics.</summary>
    public SnapshotRegistry? Registry { get; init; }

    /// <summary>Null in the native format, and if the user who created the snapshot could not list ACLs.</summary>
    public SnapshotProtection? Protection { get; init; }

    /// <summary>The metadata of a native snapshot, other than its topics.</summary>
    public IReadOnlyList<SnapshotEntry> Entries { get; init; } = [];

    /// <exception cref="CommandFailure">There is no complete snapshot there.</exception>
    public static async Task<SnapshotManifest> ReadAsync(string folder, CancellationToken cancel)
    {
        string path = Path.Combine(folder, FileName);
        try
        {
            await using FileStream file = File.OpenRead(path);
            SnapshotManifest? manifest = await JsonSerializer.DeserializeAsync<SnapshotManifest>(file, Json, cancel);
            return manifest is { Format: JsonFormat or NativeFormat }
                ? manifest
                : throw CommandFailure.Refused(
                    $"{path} has format {manifest?.Format}, but this version reads formats {JsonFormat} and {NativeFormat}",
                    "restore it with the version of goqueue that created it, or a later one"
                );
        }
        catch (Exception wrong) when (wrong is IOException or UnauthorizedAccessException or JsonException)
        {
            throw new CommandFailure(
                ExitCode.Usage,
                $"{folder} does not contain a complete snapshot: {wrong.Message}",
                "specify the directory of a completed `goqueue snapshot create`",
                wrong
            );
        }
    }

    public async Task WriteAsync(string folder, CancellationToken cancel)
    {
        string path = Path.Combine(folder, FileName);
        await using (FileStream file = PrivateFiles.OpenWrite(path + ".new", FileMode.Create))
        {
            await JsonSerializer.SerializeAsync(file, this, Json, cancel);
            file.Flush(flushToDisk: true);
        }

        File.Move(path + ".new", path, overwrite: true);
    }
}

/// <param name="Messages">The message count of each partition.</param>
/// <param name="Delayed">The number of delayed messages in <c>TOPIC/delayed.jsonl.gz</c>.</param>
/// <param name="Schedules">The number of recurring schedules in <c>TOPIC/schedules.jsonl.gz</c>.</param>
internal sealed record SnapshotTopic(
    string Name,
    TopicConfiguration Settings,
    IReadOnlyList<long> Messages,
    long Delayed = 0,
    long Schedules = 0
)
{
    /// <summary>Null in the JSON format.</summary>
    public NativeTopic? Native { get; init; }

    /// <summary>Returns a topic's directory. No topic name contains a tilde.</summary>
    public static string DirectoryOf(string folder, string name) =>
        Path.Combine(folder, name is SnapshotManifest.FileName or SnapshotManifest.FileName + ".new" ? name + "~" : name);

    public string Summarize() =>
        $"{Name}: {Messages.Sum()} messages"
        + (Delayed > 0 ? $", {Delayed} delayed" : string.Empty)
        + (Schedules > 0 ? $", {Schedules} scheduled" : string.Empty);

    public string FileOf(string folder, int partition) => Path.Combine(DirectoryOf(folder, Name), $"{partition}.jsonl.gz");

    public string DelayedFile(string folder) => Path.Combine(DirectoryOf(folder, Name), "delayed.jsonl.gz");

    public string SchedulesFile(string folder) => Path.Combine(DirectoryOf(folder, Name), "schedules.jsonl.gz");
}

internal sealed record SnapshotGroup(string Name, ConsumerGroupType Type, IReadOnlyList<SnapshotPosition> Positions);

/// <param name="Offset">The committed offset in the original topic.</param>
internal sealed record SnapshotPosition(string Topic, int Partition, long Offset);

/// <param name="Entry">The topic's metadata.</param>
/// <param name="Sha256">The checksum of each partition's file.</param>
/// <param name="Groups">The groups that have state in the topic.</param>
/// <param name="Offsets">The offsets that Kafka clients have committed in the topic.</param>
internal sealed record NativeTopic(byte[] Entry, IReadOnlyList<string> Sha256, IReadOnlyList<string> Groups, IReadOnlyList<byte[]> Offsets);

internal sealed record SnapshotEntry(BackupEntryKind Kind, string Name, byte[] Data);
