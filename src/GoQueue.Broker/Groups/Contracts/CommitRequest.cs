using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <param name="Member">Null: by somebody outside the group, who is refused while it has members.</param>
public sealed record CommitRequest(string Group, MemberIdentity? Member, IReadOnlyList<CommittedPosition> Positions)
{
    /// <summary>Of the group that a commit from outside makes when there is none.</summary>
    public GroupType Type { get; init; } = GroupType.Exclusive;

    /// <summary>The positions move when this transaction is committed.</summary>
    public ProducerIdentity? Transaction { get; init; }

    /// <summary>
    /// Refuses unless the quorum confirms afterwards that the member still has the partitions; the transaction has to be aborted then. For members that read by offset: a partition does not hear of
    /// its next owner, and so fences nobody.
    /// </summary>
    public bool ConfirmsOwner { get; init; }
}
