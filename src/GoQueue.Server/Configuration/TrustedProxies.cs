using System.Net;

namespace GoQueue.Server.Configuration;

/// <summary>Decides which hosts may report a client's address, for all protocols.</summary>
/// <param name="ProtocolListeners">The listeners on which these hosts use the PROXY protocol.</param>
internal sealed record TrustedProxies(IReadOnlyList<IPNetwork> Networks, IReadOnlyList<string> ProtocolListeners)
{
    public const string ExternalKafka = "kafka-external";

    public static TrustedProxies None { get; } = new([], []);

    /// <summary>A client on a remote proxy's own loopback interface must not match the ACLs for this node's loopback clients.</summary>
    public static IPAddress ClientOf(IPAddress proxy, IPAddress reported) =>
        IPAddress.IsLoopback(Unmapped(reported)) && !IPAddress.IsLoopback(Unmapped(proxy)) ? proxy : reported;

    public bool Contains(EndPoint? remote) =>
        remote is IPEndPoint { Address: var address } && Networks.Any(network => network.Contains(Unmapped(address)));

    public bool UsesProtocolOn(ListenerMark listener) =>
        ProtocolListeners.Contains(listener.IsExternal ? ExternalKafka : listener.Kind.ToString(), StringComparer.OrdinalIgnoreCase);

    private static IPAddress Unmapped(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
}
