using Google.Protobuf;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Quorum;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Cluster;

/// <summary>Fetches the progress of the quorum members from the leader, which is the only node that knows it.</summary>
internal sealed class QuorumProgress
{
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(1);

    private IPeerTransport? peers;

    public void Join(IPeerTransport transport, IMetadataLog metadata, IMetadataQuorum quorum)
    {
        peers = transport;
        transport.OnCall(PeerMessageKind.QuorumProgress, (_, _) =>
            new(new PeerReply(SharedBuffer.CopyOf(ClusterMapping.ToWire(quorum.Status, metadata.Image).ToByteArray())))
        );
    }

    /// <summary>Adds the progress to this node's view of the members. It stays unknown if the leader does not respond.</summary>
    public async ValueTask CompleteAsync(V1.Quorum local, CancellationToken cancellationToken)
    {
        if (peers is null || !local.HasLeader || local.Leader == peers.Self.Value)
        {
            return;
        }

        Result<SharedBuffer> reply = await peers.CallAsync(
            new NodeId(local.Leader),
            PeerMessageKind.QuorumProgress,
            PeerChannel.Request,
            SharedBuffer.CopyOf([]),
            QueryTimeout,
            cancellationToken
        );
        if (!reply.IsOk)
        {
            return;
        }

        using SharedBuffer bytes = reply.Value;
        foreach (V1.QuorumMember reported in V1.Quorum.Parser.ParseFrom(bytes.Span).Members.Where(static member => member.HasLastContactMs))
        {
            if (local.Members.FirstOrDefault(member => member.Incarnation == reported.Incarnation) is { } member)
            {
                (member.MatchIndex, member.LastContactMs, member.CaughtUp) = (
                    reported.MatchIndex,
                    reported.LastContactMs,
                    reported.CaughtUp
                );
            }
        }
    }
}
