using GoQueue.Core;

namespace GoQueue.Broker.Backups;

/// <summary>The id and the replicas of a topic to restore.</summary>
/// <param name="IsRestored">True if the topic has already been restored from the same backup.</param>
public sealed record RestorePlan(TopicId Id, bool IsRestored)
{
    public IReadOnlyList<RestoreReplicas> Partitions { get; init; } = [];

    public int SegmentBytes { get; init; }

    /// <summary>The settings that differ from the backup.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];
}

/// <param name="InSync">The replicas that receive the upload; at least one. The others copy the partition from its leader.</param>
public sealed record RestoreReplicas(NodeList Replicas, NodeList InSync);
