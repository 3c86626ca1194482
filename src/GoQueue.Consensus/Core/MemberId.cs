using GoQueue.Core;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus.Core;

/// <summary>
/// Identifies a quorum member by node and disk incarnation. The same node with a wiped disk is a different member, whose votes and entries
/// never count for the previous one.
/// </summary>
internal readonly record struct MemberId(NodeId Node, Guid Incarnation) : IComparable<MemberId>
{
    public static MemberId Of(QuorumMember member) => new(member.Node, member.Incarnation);

    /// <summary>Returns the other nodes. A contact that is not a known voter has no incarnation.</summary>
    public MemberId[] OthersAmong(IEnumerable<QuorumMember> voters, IEnumerable<NodeId> contacts)
    {
        NodeId self = Node;
        return
        [
            .. voters
                .Select(Of)
                .Concat(contacts.Select(static node => new MemberId(node, Guid.Empty)))
                .DistinctBy(static other => other.Node)
                .Where(other => other.Node != self),
        ];
    }

    public int CompareTo(MemberId other)
    {
        int byNode = Node.CompareTo(other.Node);
        return byNode != 0 ? byNode : Incarnation.CompareTo(other.Incarnation);
    }

    public override string ToString() => Node.Value;
}
