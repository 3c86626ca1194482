using System.Text.Json;
using System.Text.Json.Serialization;
using GoQueue.Cli.Failures;
using GoQueue.Client;

namespace GoQueue.Cli.Snapshots;

/// <summary>
/// What a snapshot holds: <c>snapshot.json</c> in its folder, written last, so that a folder without it is no snapshot. Messages are beside
/// it, in <c>TOPIC/PARTITION.jsonl.gz</c>, a line each as <c>goqueue consume -o json</c> prints them.
/// </summary>
internal sealed record SnapshotManifest
{
    public const string FileName = "snapshot.json";

    private const int CurrentFormat = 1;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) },
    };

    public int Format { get; init; } = CurrentFormat;

    public required DateTimeOffset Created { get; init; }

    public string? Cluster { get; init; }

    public required IReadOnlyList<SnapshotTopic> Topics { get; init; }

    public required IReadOnlyList<SnapshotGroup> Groups { get; init; }

    /// <summary>Cluster-wide resources; null in a snapshot of selected topics.</summary>
    public SnapshotRegistry? Registry { get; init; }

    /// <exception cref="CommandFailure">There is no complete snapshot there.</exception>
    public static async Task<SnapshotManifest> ReadAsync(string folder, CancellationToken cancel)
    {
        string path = Path.Combine(folder, FileName);
        try
        {
            await using FileStream file = File.OpenRead(path);
            SnapshotManifest? manifest = await JsonSerializer.DeserializeAsync<SnapshotManifest>(file, Json, cancel);
            return manifest is { Format: CurrentFormat }
                ? manifest
                : throw CommandFailure.Refused(
                    $"{path} has format {manifest?.Format}, but this version reads format {CurrentFormat}",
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
        await using (FileStream file = File.Create(path + ".new"))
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
    public string FileOf(string folder, int partition) => Path.Combine(folder, Name, $"{partition}.jsonl.gz");

    public string DelayedFile(string folder) => Path.Combine(folder, Name, "delayed.jsonl.gz");

    public string SchedulesFile(string folder) => Path.Combine(folder, Name, "schedules.jsonl.gz");
}

internal sealed record SnapshotGroup(string Name, ConsumerGroupType Type, IReadOnlyList<SnapshotPosition> Positions);

/// <param name="Offset">The committed offset in the original topic.</param>
internal sealed record SnapshotPosition(string Topic, int Partition, long Offset);
