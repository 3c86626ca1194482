using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus.Formation;

/// <summary>A node's configuration for forming or joining a cluster.</summary>
public sealed record FormationOptions
{
    public required NodeId Self { get; init; }

    /// <summary>The incarnation of the data directory.</summary>
    public required Guid Incarnation { get; init; }

    /// <summary>The configured cluster id. If null, the coordinator generates one.</summary>
    public string? ClusterId { get; init; }

    /// <summary>The Raft engine that this node proposes if it coordinates. Default: the built-in engine.</summary>
    public MetadataEngine Engine { get; init; }

    /// <summary>
    /// The static peer list; empty with name discovery. All listed nodes must be available once to form the cluster. An unlisted node joins
    /// that cluster.
    /// </summary>
    public IReadOnlyList<PeerAddress> Members { get; init; } = [];

    /// <summary>
    /// With name discovery, the number of nodes needed to form a cluster. It must exceed half of the nodes that can be discovered before
    /// formation; otherwise two isolated groups could each form one. Default 3.
    /// </summary>
    public int ExpectedNodes { get; init; } = 3;

    /// <summary>The advertised host. Empty to use the address from the static list or from discovery.</summary>
    public string Host { get; init; } = string.Empty;

    /// <summary>The advertised peer port. Zero to use the address from the static list or from discovery.</summary>
    public int Port { get; init; }

    /// <summary>A node without contact for this long counts as unavailable. Default 3 s.</summary>
    public TimeSpan Fresh { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How long a coordinator waits for the first view of a discovered node.</summary>
    public TimeSpan DiscoveryWait { get; init; }

    public bool IsStatic => Members.Count > 0;

    /// <summary>False only for a node that was added later and is not in the static list.</summary>
    public bool IsListed => !IsStatic || Members.Any(member => member.Node == Self);
}
