using GoQueue.Core.ObjectStores;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>A node's settings for backups in object stores. All nodes of a cluster need the same settings.</summary>
public sealed record BackupOptions
{
    /// <summary>The time between continuous backups, capped at the tiering interval. Zero disables them.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Whether continuous backups also copy topics that are not tiered. With null, they do unless the cluster predates level 3.
    /// </summary>
    public bool? IncludesAllTopics { get; init; }

    public BackupRetention Retention { get; init; } = BackupRetention.Default;

    /// <summary>Whether a continuous backup that follows a failed one leaves out the partitions that are unavailable.</summary>
    public bool SkipsUnavailable { get; init; } = true;

    /// <summary>The time between background verifications of all continuous backups. Zero disables them.</summary>
    public TimeSpan VerifyInterval { get; init; } = TimeSpan.FromHours(6);

    /// <summary>The download rate of the background verification.</summary>
    public long VerifyBytesPerSecond { get; init; } = 8 << 20;

    /// <summary>The number of partitions that are copied concurrently, if the memory budget allows it.</summary>
    public int MaxConcurrency { get; init; } = 32;

    /// <summary>Names the node's options on which clients rely. A standby must have all those of its primary. They contain no secrets.</summary>
    public Func<IReadOnlyList<string>>? SharedOptions { get; init; }

    /// <summary>The stores that a request may name, including any path below them.</summary>
    public IReadOnlyList<IObjectStore> Locations { get; init; } = [];
}
