using System.Net;
using GoQueue.Core;
using GoQueue.Server.Configuration.Credentials;
using GoQueue.Server.Peers.Authentication;

namespace GoQueue.Server.Peers;

/// <summary>The identity and timeouts of the peer transport.</summary>
internal sealed record PeerTransportOptions
{
    public required NodeId Self { get; init; }

    /// <summary>The incarnation of the data directory.</summary>
    public required Guid Incarnation { get; init; }

    /// <summary>Where to listen; port 0 takes a free one.</summary>
    public required IPEndPoint Listen { get; init; }

    /// <summary>Null while the node belongs to no cluster.</summary>
    public string? ClusterId { get; init; }

    /// <inheritdoc cref="Protocol.PeerIdentity.Formation"/>
    public Guid Formation { get; init; }

    /// <summary>The advertised host; if empty, peers determine it.</summary>
    public string AdvertisedHost { get; init; } = string.Empty;

    /// <summary>The advertised port; zero for the bound port.</summary>
    public int AdvertisedPort { get; init; }

    /// <summary>
    /// The time without received data after which a peer counts as silent. Default 1 s, range 100 ms to 60 s. Shorter values mistake busy
    /// machines for dead ones; longer values delay failure detection. A closed connection is detected immediately.
    /// </summary>
    public TimeSpan SilenceTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The maximum reconnect backoff. The backoff starts at 10 ms and doubles.</summary>
    public TimeSpan MaxBackoff { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Null for connections without TLS.</summary>
    public PeerTls? Tls { get; init; }

    /// <summary>Which connections need the cluster secret.</summary>
    public PeerGate Gate { get; init; } = PeerGate.Open;

    /// <summary>Whether this node keeps the cluster's format level from rising until an operator finalizes the upgrade.</summary>
    public bool HoldsLevel { get; init; }

    /// <summary>How long its peers must reject a node as a duplicate before it gives up. A process that has ended times out much sooner.</summary>
    public TimeSpan DuplicateTimeout => SilenceTimeout * 10;

    /// <summary>The handshake timeout, which allows for a busy peer.</summary>
    public TimeSpan HandshakeTimeout => SilenceTimeout * 2;
}
