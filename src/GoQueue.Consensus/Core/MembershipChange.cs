using GoQueue.Core;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus.Core;

/// <summary>
/// A change to one member of the quorum. Changing one at a time makes the old and new majorities overlap (Raft thesis, section 4.1).
/// </summary>
internal abstract record MembershipChange
{
    private MembershipChange() { }

    public sealed record AddLearner(QuorumMember Member) : MembershipChange;

    public sealed record Promote(NodeId Node, Guid Incarnation) : MembershipChange;

    public sealed record Demote(NodeId Node, Guid Incarnation) : MembershipChange;

    public sealed record Remove(NodeId Node, Guid Incarnation) : MembershipChange;
}
