using GoQueue.Server.Configuration;
using GoQueue.Server.Peers.Formation;

namespace GoQueue.Server.Peers;

internal static class PeerServices
{
    /// <summary>Registers peer discovery and the guard of the peer port.</summary>
    public static void AddPeers(this IServiceCollection services, ServerOptions options)
    {
        services.AddSingleton<PeerPortGuard>();
        services.AddSingleton<IdentityConflicts>();
        services.AddSingleton<IHostResolver>(
            options.Cluster.SeedDnsServer is { } nameServer ? new NameServerResolver(nameServer) : new SystemResolver()
        );
    }
}
