using GoQueue.Core.Peers;

namespace GoQueue.Consensus.Formation;

/// <summary>Discovers nodes by resolving a name and querying each address for its node id.</summary>
public interface IPeerFinder
{
    /// <summary>
    /// Returns the nodes currently found, possibly including this one; empty if the name does not resolve yet. Polled until a cluster
    /// forms. Throws only on cancellation.
    /// </summary>
    ValueTask<IReadOnlyList<PeerAddress>> FindAsync(CancellationToken cancellationToken);
}
