using System.Net;
using System.Net.Sockets;

namespace GoQueue.Server.Peers.Formation;

/// <summary>
/// Resolves addresses through the operating system. The OS resolver does not support SRV records, so those are queried over UDP, using the
/// servers and search list in /etc/resolv.conf.
/// </summary>
internal sealed class SystemResolver(string configurationFile = "/etc/resolv.conf") : IHostResolver
{
    public async Task<IReadOnlyList<IPAddress>> AddressesAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            return await Dns.GetHostAddressesAsync(name, cancellationToken);
        }
        catch (SocketException)
        {
            return [];
        }
    }

    public async Task<IReadOnlyList<ServiceRecord>> ServicesAsync(string name, CancellationToken cancellationToken)
    {
        ResolverConfiguration configuration = ResolverConfiguration.Read(configurationFile);
        foreach (string candidate in configuration.Candidates(name))
        {
            // If there are no records, try the next suffix.
            DnsResponse? response = await NameServers.QueryAsync(configuration.Servers, candidate, DnsType.Service, cancellationToken);
            if (response is { Services.Count: > 0 })
            {
                return response.Services;
            }
        }

        return [];
    }
}
