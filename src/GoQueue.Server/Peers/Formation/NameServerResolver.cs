using System.Net;

namespace GoQueue.Server.Peers.Formation;

/// <summary>Resolves through one DNS server and bypasses the system resolver, for private names such as Consul's.</summary>
internal sealed class NameServerResolver(IPEndPoint server) : IHostResolver
{
    private readonly IPEndPoint[] servers = [server];

    public async Task<IReadOnlyList<IPAddress>> AddressesAsync(string name, CancellationToken cancellationToken)
    {
        if (IPAddress.TryParse(name, out IPAddress? address))
        {
            return [address];
        }

        string full = name.TrimEnd('.');
        DnsResponse?[] responses = await Task.WhenAll(
            NameServers.QueryAsync(servers, full, DnsType.Address, cancellationToken),
            NameServers.QueryAsync(servers, full, DnsType.AddressV6, cancellationToken)
        );
        return [.. responses.SelectMany(static response => response?.Addresses ?? [])];
    }

    /// <summary>
    /// Returns SRV records with their hosts resolved to addresses, because other resolvers do not know them. Omits hosts that have no
    /// address yet.
    /// </summary>
    public async Task<IReadOnlyList<ServiceRecord>> ServicesAsync(string name, CancellationToken cancellationToken)
    {
        DnsResponse? response = await NameServers.QueryAsync(servers, name.TrimEnd('.'), DnsType.Service, cancellationToken);
        List<ServiceRecord> found = [];
        foreach (ServiceRecord service in response?.Services ?? [])
        {
            IReadOnlyList<IPAddress> addresses = await AddressesAsync(service.Host, cancellationToken);
            if (addresses.Count > 0)
            {
                found.Add(service with { Host = addresses[0].ToString() });
            }
        }

        return found;
    }
}
