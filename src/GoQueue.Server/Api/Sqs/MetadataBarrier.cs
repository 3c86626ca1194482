using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;

namespace GoQueue.Server.Api.Sqs;

/// <summary>
/// Delays the response to a change until the other nodes have applied it, because a load balancer sends the client's next request to any
/// of them. The alternative, a quorum read before each send and receive, would slow those requests and fail them without a quorum.
/// </summary>
internal sealed class MetadataBarrier(TimeProvider time)
{
    /// <summary>The change is already committed, so a slow node must not fail it.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    private IPeerTransport? peers;

    public void Join(IPeerTransport transport, IMetadataLog metadata)
    {
        peers = transport;
        transport.OnCall(PeerMessageKind.MetadataBarrier, (call, token) =>
            BinaryPrimitives.TryReadInt64BigEndian(call.Payload.Span, out long version)
                ? ReachAsync(metadata, version, token)
                : new(new Error(ErrorCode.MalformedRequest, "the request has no metadata version"))
        );
    }

    /// <summary>Waits until each reachable node that is not fenced has this image or a later one.</summary>
    public Task WaitAsync(MetadataImage image) =>
        Task.WhenAll(
            from broker in image.Brokers
            where
                peers is not null
                && broker.Node != peers.Self
                && !broker.IsFenced
                && peers.LevelOf(broker.Node) >= FeatureLevel.MetadataBarrier
            select CallAsync(broker.Node, image.Version)
        );

    private async Task CallAsync(NodeId node, long version)
    {
        byte[] request = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(request, version);
        Result<SharedBuffer> reply = await peers!.CallAsync(
            node,
            PeerMessageKind.MetadataBarrier,
            PeerChannel.Request,
            SharedBuffer.CopyOf(request),
            MaxWait,
            CancellationToken.None
        );
        if (reply.IsOk)
        {
            reply.Value.Release();
        }
    }

    private async ValueTask<Result<PeerReply>> ReachAsync(IMetadataLog metadata, long version, CancellationToken cancellationToken)
    {
        using CancellationTokenSource timeout = new(MaxWait, time);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            await metadata.WaitForChangeAsync(version - 1, either.Token);
            return new PeerReply(SharedBuffer.CopyOf([]));
        }
        catch (Exception ended) when (ended is OperationCanceledException or ObjectDisposedException)
        {
            return new Error(ErrorCode.Timeout, $"this node has not applied metadata version {version}");
        }
    }
}
