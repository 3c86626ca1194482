using System.Net;
using GoQueue.Consensus.Formation;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Peers.Protocol;
using Endpoint = GoQueue.Metadata.Brokers.Endpoint;

namespace GoQueue.Server.Peers.Formation;

/// <summary>
/// Discovers nodes through a DNS name: its SRV records if any, otherwise its addresses with the configured port. Queries each target for
/// its node ID.
/// </summary>
/// <remarks>
/// SRV records may point to any port of a service. Kubernetes publishes all named ports, which may be only HTTP. A pod runs one node, so
/// only the configured port is tried if it is among them. If no node responds on a host's SRV ports, the configured port is tried too.
/// </remarks>
internal sealed class DnsPeerFinder(Endpoint name, IHostResolver resolver, PeerTransport transport, ILogger log) : IPeerFinder
{
    /// <summary>Limits the DNS results. Larger than any cluster.</summary>
    private const int MaxTargets = 128;

    private string lastLogged = string.Empty;

    public async ValueTask<IReadOnlyList<PeerAddress>> FindAsync(CancellationToken cancellationToken)
    {
        List<Endpoint> targets = [.. (await TargetsAsync(cancellationToken)).Distinct().Take(MaxTargets)];
        LogTargets(targets);
        PeerAddress[][] found = await Task.WhenAll(
            targets.GroupBy(target => target.Host).Select(host => ProbeHostAsync([.. host], cancellationToken))
        );

        // If a node has several addresses, use the lowest, so that all nodes agree.
        return [.. found.SelectMany(static host => host).OrderBy(peer => peer.Host, StringComparer.Ordinal).DistinctBy(peer => peer.Node)];
    }

    private async Task<IEnumerable<Endpoint>> TargetsAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<ServiceRecord> services = await resolver.ServicesAsync(name.Host, cancellationToken);
        if (services.Count > 0)
        {
            bool hasPeerPort = name.Host.Split('.').Contains("svc") && services.Any(service => service.Port == name.Port);
            return services
                .Where(service => !hasPeerPort || service.Port == name.Port)
                .Select(service => new Endpoint(service.Host, service.Port));
        }

        IReadOnlyList<IPAddress> addresses = await resolver.AddressesAsync(name.Host, cancellationToken);
        return addresses.Select(address => new Endpoint(address.ToString(), name.Port));
    }

    private async Task<PeerAddress[]> ProbeHostAsync(Endpoint[] told, CancellationToken cancellationToken)
    {
        PeerAddress[] there = [.. (await Task.WhenAll(told.Select(target => ProbeAsync(target, cancellationToken)))).OfType<PeerAddress>()];
        Endpoint given = told[0] with { Port = name.Port };
        return there.Length == 0 && !told.Contains(given) && await ProbeAsync(given, cancellationToken) is { } found ? [found] : there;
    }

    private async Task<PeerAddress?> ProbeAsync(Endpoint target, CancellationToken cancellationToken)
    {
        Result<PeerIdentity> response = await transport.ProbeAsync(target.Host, target.Port, cancellationToken);
        if (response.TryGet(out PeerIdentity? who, out Error rejection))
        {
            return new PeerAddress(who.Node, who.Host.Length > 0 ? who.Host : target.Host, who.Host.Length > 0 ? who.Port : target.Port);
        }

        Log.NobodyThere(log, target.ToString(), rejection.Detail);
        return null;
    }

    private void LogTargets(List<Endpoint> targets)
    {
        string now = targets.Count == 0 ? "nothing" : string.Join(", ", targets);
        if (now != lastLogged)
        {
            lastLogged = now;
            Log.NameResolved(log, name.ToString(), now);
        }
    }
}
