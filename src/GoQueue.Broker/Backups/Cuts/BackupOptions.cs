using GoQueue.Core.ObjectStores;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>A node's settings for backups in object stores. All nodes of a cluster need the same settings.</summary>
public sealed record BackupOptions
{
    /// <summary>The time between continuous backups, capped at the tiering interval. Zero disables them.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Whether continuous backups also copy the messages of topics that are not tiered.</summary>
    public bool IncludesAllTopics { get; init; }

    /// <summary>The number of partitions that are copied concurrently, if the memory budget allows it.</summary>
    public int MaxConcurrency { get; init; } = 32;

    /// <summary>The stores that a request may name, including any path below them.</summary>
    public IReadOnlyList<IObjectStore> Locations { get; init; } = [];
}
