using System.Net;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Quorum;
using Endpoint = GoQueue.Metadata.Brokers.Endpoint;

namespace GoQueue.Server.Configuration;

/// <summary>The values of <c>metadata.engine</c>.</summary>
internal enum EngineChoice
{
    Auto,
    Builtin,
    DotNext,
}

/// <summary>Cluster membership settings. Without a peer list or a DNS name, the node forms a single-node cluster.</summary>
internal sealed record ClusterOptions
{
    /// <summary>The static list, this node included; empty when there is none.</summary>
    public required IReadOnlyList<PeerAddress> Peers { get; init; }

    /// <summary>The DNS name for node discovery, or null.</summary>
    public required Endpoint? SeedDns { get; init; }

    /// <summary>The DNS server for discovery; null uses the system resolver.</summary>
    public required IPEndPoint? SeedDnsServer { get; init; }

    public required int ExpectedNodes { get; init; }

    /// <summary>The cluster ID; null to generate one.</summary>
    public required string? ClusterId { get; init; }

    public required string? Rack { get; init; }

    /// <summary>The Raft engine of the metadata quorum; null uses the cluster's existing engine.</summary>
    public required MetadataEngine? Engine { get; init; }

    public required bool HoldsFormatLevel { get; init; }

    /// <summary>The advertised peer address; null uses the bind address. Port 0 means the bound port.</summary>
    public required Endpoint? AdvertisedPeer { get; init; }

    public required Endpoint? AdvertisedHttp { get; init; }

    public required Endpoint? AdvertisedGrpc { get; init; }

    public required Endpoint? AdvertisedKafka { get; init; }

    public Endpoint? AdvertisedKafkaExternal { get; init; }

    public bool IsAlone => Peers.Count == 0 && SeedDns is null;
}
