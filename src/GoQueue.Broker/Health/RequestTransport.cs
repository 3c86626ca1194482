using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;

namespace GoQueue.Broker.Health;

/// <summary>
/// The transport for the calls that serve clients. It does not call a fenced node over a flapping link, because each outage of that link
/// would delay the requests that span several nodes.
/// </summary>
internal sealed class RequestTransport(IPeerTransport inner, IMetadataLog metadata, PartitionOutages outages) : IPeerTransport
{
    public NodeId Self => inner.Self;

    public ValueTask<Result<SharedBuffer>> CallAsync(
        NodeId to,
        PeerMessageKind kind,
        PeerChannel channel,
        SharedBuffer payload,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        if (!outages.Unreachable.Contains(to) || !metadata.Image.TryGetBroker(to, out BrokerImage? broker) || !broker.IsFenced)
        {
            return inner.CallAsync(to, kind, channel, payload, timeout, cancellationToken);
        }

        payload.Release();
        return new(new Error(ErrorCode.Unreachable, $"node {to} is fenced, and {Self} has no reliable link to it"));
    }

    public byte? LevelOf(NodeId node) => inner.LevelOf(node);

    public bool HoldsLevel(NodeId node) => inner.HoldsLevel(node);

    public void SetPeers(IReadOnlyList<PeerAddress> peers) => inner.SetPeers(peers);

    public void Reconnect(NodeId node) => inner.Reconnect(node);

    public bool TrySend(NodeId to, PeerMessageKind kind, PeerChannel channel, SharedBuffer payload) =>
        inner.TrySend(to, kind, channel, payload);

    public void OnMessage(PeerMessageKind kind, Action<PeerMessage> handler) => inner.OnMessage(kind, handler);

    public void OnCall(PeerMessageKind kind, Func<PeerMessage, CancellationToken, ValueTask<Result<PeerReply>>> handler) =>
        inner.OnCall(kind, handler);

    public void OnLinkChange(Action<PeerLinkChange> observer) => inner.OnLinkChange(observer);
}
