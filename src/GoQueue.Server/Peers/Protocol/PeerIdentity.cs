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

    /// <summary>The expected node of this hello is a member of the sender's quorum. Older programs ignore the bit.</summary>
    public const ulong CallsMemberFeature = 1 << 11;

    /// <summary>The sender has found another process with its node id, and must be rejected. Older programs ignore the bit.</summary>
    public const ulong DuplicateFeature = 1 << 12;

    /// <summary>The id of the proposal that formed the cluster. Empty before the formation, and from release 0.4.0 and earlier.</summary>
    public Guid Formation { get; init; }

    /// <summary>Tells a node from a running copy of its data directory. Empty from release 0.4.0 and earlier.</summary>
    public Guid Process { get; init; }

    public bool CallsMember => (Features & CallsMemberFeature) != 0;

    public bool IsDuplicate => (Features & DuplicateFeature) != 0;

    public bool HasSparseKeepAlives => (Features & SparseKeepAlivesFeature) != 0;

    public bool HoldsLevel => (Features & HoldsLevelFeature) != 0;

    public bool HasSecret => (Features & SecretFeature) != 0;

    /// <summary>Returns whether two identities with the same node id belong to different processes, as far as both can tell.</summary>
    public bool IsOtherProcess(PeerIdentity other) => Incarnation != other.Incarnation || AreKnownToDiffer(Process, other.Process);

    public bool IsOtherFormation(PeerIdentity other) => AreKnownToDiffer(Formation, other.Formation);

    private static bool AreKnownToDiffer(Guid one, Guid other) => one != other && one != Guid.Empty && other != Guid.Empty;
}
