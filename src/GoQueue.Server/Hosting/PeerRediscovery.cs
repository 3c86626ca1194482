using GoQueue.Consensus.Formation;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Peers;

namespace GoQueue.Server.Hosting;

/// <summary>
/// Repeats DNS discovery after formation, because nodes such as pods can restart with new addresses. If all move together, the addresses in
/// the metadata are unreachable and the metadata cannot be updated.
/// </summary>
internal sealed class PeerRediscovery(IPeerFinder finder, PeerTransport transport, TimeProvider time)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FindSelfTimeout = TimeSpan.FromSeconds(5);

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
                return self;
            }

            await Task.Delay(RetryDelay, time, cancellationToken);
        }

        return null;
    }

    /// <summary>Runs until cancelled. Queries DNS only while a node is unreachable.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                await Task.Delay(CheckInterval, time, cancellationToken);
                if (transport.MissesAny)
                {
                    foreach (PeerAddress node in await finder.FindAsync(cancellationToken))
                    {
                        transport.Suggest(node);
                    }
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The node is stopping.
        }
    }
}
