using System.Net;

namespace GoQueue.Server.Peers.Formation;

/// <summary>The host and port of an SRV record.</summary>
internal sealed record ServiceRecord(string Host, int Port);

/// <summary>Resolves DNS names. An unknown name or an unresponsive server yields an empty result, and the caller retries.</summary>
internal interface IHostResolver
{
    Task<IReadOnlyList<IPAddress>> AddressesAsync(string name, CancellationToken cancellationToken);

    Task<IReadOnlyList<ServiceRecord>> ServicesAsync(string name, CancellationToken cancellationToken);
}
