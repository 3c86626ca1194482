using System.Net;
using System.Net.Sockets;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Brokers;
using GoQueue.Server.Configuration;
using GoQueue.Server.Runtime;
using Endpoint = GoQueue.Metadata.Brokers.Endpoint;

namespace GoQueue.Server.Peers.Formation;

/// <summary>Determines this node's advertised addresses from the static peer list, the advertise options or the bind address.</summary>
internal static class NodeAddresses
{
    /// <summary>
    /// Returns the address sent in peer handshakes; port 0 means the bound port. Null makes peers use the source address. A node discovered
    /// through DNS also returns null, because its name is more stable than an address.
    /// </summary>
    public static Endpoint? Greeting(ServerOptions options) =>
        Listed(options)
        ?? options.Cluster.AdvertisedPeer
        ?? (
            options.Cluster.SeedDns is not null || IsEveryAddress(options.Listeners.Bind)
                ? null
                : new Endpoint(options.Listeners.Bind.ToString(), 0)
        );

    /// <summary>Returns the advertised peer address, or null if DNS discovery determines it.</summary>
    public static Endpoint? Peer(ServerOptions options, int boundPort)
    {
        return options.Cluster switch
        {
            _ when Listed(options) is { } listed => listed,
            { AdvertisedPeer: { } told } => told with { Port = told.Port == 0 ? boundPort : told.Port },
            { SeedDns: not null } => null,
            _ => new Endpoint(HostOf(options), boundPort),
        };
    }

    /// <summary>Returns the endpoints to register in the cluster metadata.</summary>
    /// <param name="peer">The address at which other nodes actually reach this node.</param>
    public static BrokerEndpoints Registered(ServerOptions options, ServerAddresses bound, Endpoint peer)
    {
        string host = IsEveryAddress(options.Listeners.Bind) ? peer.Host : HostOf(options);
        return new BrokerEndpoints(
            peer,
            Advertised(options.Cluster.AdvertisedHttp, host, bound.Http.Port),
            Advertised(options.Cluster.AdvertisedGrpc, host, bound.Grpc.Port)
        )
        {
            Kafka = bound.Kafka is { } kafka ? Advertised(options.Cluster.AdvertisedKafka, host, kafka.Port) : null,
            KafkaExternal = bound.KafkaExternal is { } external
                ? Advertised(options.Cluster.AdvertisedKafkaExternal, host, external.Port)
                : null,
        };
    }

    /// <summary>Returns the host of a node that DNS does not list. A host name is the last choice, because it may resolve only here.</summary>
    public static string HostFacing(ServerOptions options, IEnumerable<PeerAddress> peers)
    {
        foreach (PeerAddress peer in peers.Where(_ => IsEveryAddress(options.Listeners.Bind)))
        {
            try
            {
                if (IPAddress.TryParse(peer.Host, out IPAddress? address))
                {
                    using Socket route = new(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
                    route.Connect(address, peer.Port); // selects the local address and sends nothing
                    return ((IPEndPoint)route.LocalEndPoint!).Address.ToString();
                }
            }
            catch (SocketException)
            {
                // This peer's address has no route.
            }
        }

        return HostOf(options);
    }

    private static Endpoint Advertised(Endpoint? told, string host, int port) =>
        told is null ? new Endpoint(host, port) : told with { Port = told.Port == 0 ? port : told.Port };

    private static Endpoint? Listed(ServerOptions options) =>
        options.Cluster.Peers.FirstOrDefault(peer => peer.Node == options.NodeId) is { } listed
            ? new Endpoint(listed.Host, listed.Port)
            : null;

    private static string HostOf(ServerOptions options) =>
        IsEveryAddress(options.Listeners.Bind) ? Dns.GetHostName() : options.Listeners.Bind.ToString();

    private static bool IsEveryAddress(IPAddress bind) => IPAddress.Any.Equals(bind) || IPAddress.IPv6Any.Equals(bind);
}
