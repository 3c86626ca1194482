using GoQueue.Consensus.Encoding;
using GoQueue.Core;
using GoQueue.Core.Peers;

namespace GoQueue.Consensus;

/// <summary>Forwards a request to the leader of the quorum.</summary>
internal static class LeaderCalls
{
    public static async Task<Result<long>> CallAsync(
        IPeerTransport peers,
        NodeId leader,
        PeerMessageKind kind,
        SharedBuffer payload,
        TimeSpan timeout
    )
    {
        try
        {
            Result<SharedBuffer> reply = await peers.CallAsync(leader, kind, PeerChannel.Request, payload, timeout, CancellationToken.None);
            if (!reply.TryGet(out SharedBuffer? bytes, out Error error))
            {
                return error;
            }

            using (bytes)
            {
                return PeerCalls.ReadResponse(bytes.Span);
            }
        }
        catch (Exception failure)
        {
            // The transport should not throw. If it does, the leader may have handled the call, and the loop decides what to do.
            return new Error(ErrorCode.OutcomeUnknown, failure.Message);
        }
    }
}
