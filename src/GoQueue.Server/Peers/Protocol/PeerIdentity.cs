using GoQueue.Core;

namespace GoQueue.Server.Peers.Protocol;

/// <summary>The identity that a node presents in the handshake.</summary>
/// <param name="Incarnation">The incarnation of its data directory; never empty.</param>
/// <param name="ClusterId">Null until the node belongs to a cluster.</param>
/// <param name="Features">Bits 0 to 7 are the <see cref="Core.Peers.FormatLevel"/>; the constants name the other bits.</param>
/// <param name="Host">The advertised host; empty if unspecified.</param>
/// <param name="Port">The peer port.</param>
internal sealed record PeerIdentity(NodeId Node, Guid Incarnation, string? ClusterId, ulong Features, string Host, int Port)
{
    /// <summary>The node has a cluster secret and will respond to a challenge. Older programs ignore the bit.</summary>
    public const ulong SecretFeature = 1 << 8;

    /// <summary>The node keeps the cluster's format level from rising automatically. Older programs ignore the bit.</summary>
    public const ulong HoldsLevelFeature = 1 << 9;

    /// <summary>The node expects frequent keep-alives only on the control channel. Older programs ignore the bit.</summary>
    public const ulong SparseKeepAlivesFeature = 1 << 10;

    public bool HasSparseKeepAlives => (Features & SparseKeepAlivesFeature) != 0;

    public bool HoldsLevel => (Features & HoldsLevelFeature) != 0;

    public bool HasSecret => (Features & SecretFeature) != 0;
}
