using GoQueue.Core;

namespace GoQueue.Replication;

/// <summary>An ISR change that a leader proposes to the metadata quorum, as a compare-and-set on the partition epoch (R6).</summary>
/// <param name="PartitionEpoch">The base epoch. The proposal is rejected if the partition has another.</param>
/// <param name="InSync">
/// The complete new ISR with each member's broker epoch. The proposal is rejected if a member has since registered again.
/// </param>
public sealed record InSyncProposal(
    LeaderEpoch LeaderEpoch,
    PartitionEpoch PartitionEpoch,
    IReadOnlyList<InSyncMember> InSync,
    bool IsExpansion
);

/// <summary>A member of a proposed in-sync set.</summary>
public readonly record struct InSyncMember(NodeId Node, BrokerEpoch BrokerEpoch);

/// <summary>How a proposal ended, as far as the proposer knows.</summary>
public enum ProposalOutcome
{
    /// <summary>Committed; the image that shows it follows.</summary>
    Accepted = 0,

    /// <summary>Rejected; it will never take effect.</summary>
    Refused,

    /// <summary>It may commit now or later, so it stays pending until the metadata shows the outcome.</summary>
    Unknown,
}
