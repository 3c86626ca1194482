using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <param name="Member">Null for a non-member, whose commit is rejected while the group has members.</param>
public sealed record CommitRequest(string Group, MemberIdentity? Member, IReadOnlyList<CommittedPosition> Positions)
{
    /// <summary>The group type to use if a non-member's commit creates the group.</summary>
    public GroupType Type { get; init; } = GroupType.Exclusive;

    /// <summary>If set, the offsets take effect when this transaction commits.</summary>
    public ProducerIdentity? Transaction { get; init; }

    /// <summary>
    /// Whether the quorum must confirm after the commit that the member still owns the partitions. If that fails, the transaction must be
    /// aborted. Needed for members that fetch by offset, because the partition does not learn of a new owner and cannot fence the old one.
    /// </summary>
    public bool ConfirmsOwner { get; init; }
}
