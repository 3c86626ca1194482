using System.Diagnostics.Metrics;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Threading;
using Microsoft.Extensions.Logging;

namespace GoQueue.Consensus;

/// <summary>The dependencies of the Raft metadata log. The host owns them, and they outlive the log.</summary>
public sealed record RaftEnvironment
{
    public required NodeId Node { get; init; }

    /// <summary>The incarnation of the node's data directory.</summary>
    public required Guid Incarnation { get; init; }

    /// <summary>Runs the Raft loop. Turns block on fsync, so a server uses a dedicated thread.</summary>
    public required ITurnScheduler Loop { get; init; }

    /// <summary>Encodes and writes snapshots concurrently with the loop. Tests may use the loop's scheduler.</summary>
    public required ITurnScheduler Background { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>Provides timers that may fire early so that they can be coalesced. Null uses <see cref="Time"/>.</summary>
    public TimeProvider? EarlyTimers { get; init; }

    internal TimeProvider LoopTimers => EarlyTimers ?? Time;

    /// <summary>
    /// The peer transport; null for a cluster that will always have one node. The log handles message kinds 1 to 99 and watches connection
    /// changes. The host chooses the peers (<see cref="IPeerTransport.SetPeers"/>), including the members in the quorum status.
    /// </summary>
    public required IPeerTransport? Peers { get; init; }

    /// <summary>The seed for election timeouts. Must differ on every node.</summary>
    public required int Seed { get; init; }

    public required ILogger Logger { get; init; }

    internal TaskObserver Tasks => new(Logger, failures: null);

    /// <summary>Null for no metrics.</summary>
    public required IMeterFactory? Meters { get; init; }

    /// <summary>The result of <see cref="RestartQuery.DescribeQuorumAsync"/>. It decides whether the stored commit index is trusted.</summary>
    public QuorumAtStart QuorumAtStart { get; init; }

    /// <summary>True if this incarnation has run before. An empty log may then have lost its entries.</summary>
    public bool IsRestart { get; init; }

    /// <summary>Returns further nodes of the cluster. A joining node needs them if none of the first voters remains.</summary>
    public Func<IEnumerable<NodeId>> Contacts { get; init; } = static () => [];
}
