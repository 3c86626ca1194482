using GoQueue.Consensus.Formation;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Peers;

namespace GoQueue.Server.Hosting;

/// <summary>
/// Looks the name of the nodes up again after the cluster was formed: a node found by a name may come back with another address, as pods do, and maybe all of them at once.
/// Then nobody reaches anybody by what the metadata says, and the metadata cannot be changed.
/// </summary>
internal sealed class MovedNodes(IPeerFinder finder, PeerTransport transport, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Where the name has this node now; null when it does not know it for a while, which is so where only ready nodes have names.</summary>
    public async Task<PeerAddress?> FindSelfAsync(CancellationToken cancellationToken)
    {
        long started = time.GetTimestamp();
        while (time.GetElapsedTime(started) < Patience)
        {
            if ((await finder.FindAsync(cancellationToken)).FirstOrDefault(node => node.Node == transport.Self) is { } self)
            {
                return self;
            }

            await Task.Delay(Pause, time, cancellationToken);
        }

        return null;
    }

    /// <summary>Runs until cancelled. Asks only while a node is not reached.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                await Task.Delay(LookEvery, time, cancellationToken);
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
            // The node stops.
        }
    }
}
