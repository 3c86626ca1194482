using GoQueue.Core;

namespace GoQueue.Metadata.Events;

/// <summary>Records, for operators, a decision that may have lost acknowledged records (L5).</summary>
/// <param name="Version">The image version at which the event occurred.</param>
/// <param name="Leader">The node that was elected, that remained or that reported a loss.</param>
/// <param name="Before">The previous leader, if known.</param>
/// <param name="LeaderEpoch">The partition's leader epoch after the event.</param>
/// <param name="AtRisk">
/// The offsets that may be lost or overwritten: those that diverged replicas truncated, committed or not. Null until such a replica returns
/// and reports.
/// </param>
public sealed record ClusterEvent(
    long Version,
    ClusterEventKind Kind,
    TopicPartition Partition,
    NodeId Leader,
    NodeId? Before,
    LeaderEpoch LeaderEpoch,
    OffsetRange? AtRisk
)
{
    /// <summary>True if the event is the election of a leader that may lack records.</summary>
    public bool IsElection =>
        Kind is ClusterEventKind.UncleanElection or ClusterEventKind.ForcedElection or ClusterEventKind.UnverifiedElection;
}
