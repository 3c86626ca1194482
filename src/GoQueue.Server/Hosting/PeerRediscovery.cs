using GoQueue.Consensus.Formation;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Peers;

namespace GoQueue.Server.Hosting;

/// <summary>
/// Repeats DNS discovery after formation, because nodes such as pods can restart with new addresses. If all move together, the addresses in
/// the metadata are unreachable and the metadata cannot be updated.
/// </summary>
internal sealed class PeerRediscovery(IPeerFinder finder, PeerTransport transport, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FindSelfTimeout = TimeSpan.FromSeconds(5);

    private volatile PeerAddress? confirmed;

    /// <summary>The address that this node advertises; null unless DNS determines it.</summary>
    public PeerAddress? Advertised
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>
    /// Returns this node's current address in DNS. Returns null on timeout, which happens where only ready nodes are published.
    /// </summary>
    public async Task<PeerAddress?> FindSelfAsync(CancellationToken cancellationToken)
    {
        long started = time.GetTimestamp();
        while (time.GetElapsedTime(started) < FindSelfTimeout)
        {
            if ((await finder.FindAsync(cancellationToken)).FirstOrDefault(node => node.Node == transport.Self) is { } self)
            {
                return confirmed = self;
            }

            await Task.Delay(RetryDelay, time, cancellationToken);
        }

        return null;
    }

    /// <summary>Runs until cancelled. Queries DNS only while a node is unreachable, or until DNS confirms this node's address.</summary>
    /// <param name="restart">Called when this node has moved, because it registers its addresses at its start.</param>
    public async Task RunAsync(Action restart, CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                await Task.Delay(CheckInterval, time, cancellationToken);
                bool isUnconfirmed = Advertised is not null && confirmed is null;
                if (!transport.MissesAny && !isUnconfirmed)
                {
                    continue;
                }

                foreach (PeerAddress node in await finder.FindAsync(cancellationToken))
                {
                    transport.Suggest(node);
                    if (node.Node == transport.Self && Advertised is { } advertised)
                    {
                        confirmed = node;
                        if (node != advertised && !await RespondsAtAsync(advertised, cancellationToken))
                        {
                            Peers.Formation.Log.Moved(log, advertised.Endpoint, node.Endpoint);
                            restart();
                        }
                    }
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The node is stopping.
        }
    }

    private async Task<bool> RespondsAtAsync(PeerAddress address, CancellationToken cancellationToken) =>
        await transport.ProbeAsync(address.Host, address.Port, cancellationToken) is { IsOk: true } probed
        && probed.Value.Node == address.Node;
}
