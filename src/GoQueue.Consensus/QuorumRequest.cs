using GoQueue.Consensus.Core;
using GoQueue.Core;

namespace GoQueue.Consensus;

/// <summary>An admin request to the quorum leader; a closed hierarchy.</summary>
internal abstract record QuorumRequest
{
    private QuorumRequest() { }

    public sealed record Transfer(NodeId Target) : QuorumRequest;

    public sealed record Change(MembershipChange What) : QuorumRequest;
}
