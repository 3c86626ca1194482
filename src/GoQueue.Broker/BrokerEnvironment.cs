using GoQueue.Broker.Quotas;
using GoQueue.Broker.Registration;
using GoQueue.Broker.Replication;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Quorum;
using Microsoft.Extensions.Logging;

namespace GoQueue.Broker;

/// <summary>What the broker takes from its host. The simulator brings its own of each.</summary>
public sealed record BrokerEnvironment
{
    /// <summary>Turns of the partitions: they write and flush.</summary>
    public required ITurnScheduler Committers { get; init; }

    /// <summary>Work that reads old data from the disk, apart from the committers so that neither waits for the other.</summary>
    public required ITurnScheduler Readers { get; init; }

    /// <summary>
    /// Opening, closing and removal of partitions: thousands at a time, each with several flushes, which file systems merge when they come together. No publish and no read waits behind them. Null: the
    /// two above do it.
    /// </summary>
    public ITurnScheduler? Openers { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>By which members of groups are alive. Null: <see cref="Time"/>; another one where a host moves that ahead of the processes around it.</summary>
    public TimeProvider? Sessions { get; init; }

    /// <summary>Timers that may fire early, so that several fire together. Null: those of <see cref="Time"/>.</summary>
    public TimeProvider? EarlyTimers { get; init; }

    /// <summary>For the pauses of loops that look around several times a second.</summary>
    internal TimeProvider Rounds => EarlyTimers ?? Time;

    /// <summary>The processors have hardly any time left. Any thread, and quick. Default: never.</summary>
    public Func<bool> IsMachineBusy { get; init; } = static () => false;

    /// <summary>Fresh random ids, for topics.</summary>
    public required Func<Guid> NewId { get; init; }

    public required ILogger Logger { get; init; }

    public required BrokerMetrics Metrics { get; init; }

    /// <summary>What the node may hold in buffers and caches. Default: nothing bounds them together.</summary>
    public MemoryBudget Memory { get; init; } = MemoryBudget.Unlimited;

    /// <summary>Null: what tenants write is never flushed in pieces.</summary>
    public WritingTenants? Writing { get; init; }

    /// <summary>The other nodes; null for a node alone, whose partitions have one replica.</summary>
    public IPeerTransport? Peers { get; init; }

    /// <summary>
    /// Who can say whether this node still leads what it believes to lead; the same object as the metadata log. Null: nobody is asked, and refusals of a leader
    /// that was deposed and does not know it are final.
    /// </summary>
    public IMetadataQuorum? Quorum { get; init; }

    /// <summary>Is told of the elections that this node decides as the controller and after which acknowledged records may be missing. Must be quick. Null: only the log says so.</summary>
    public Action<PartitionChange>? UncleanElections { get; init; }

    /// <summary>Where steps in the lives of messages are told; null: nothing is recorded.</summary>
    internal TraceNotes? Traces { get; init; }

    /// <summary>This process's registration; set when it is made.</summary>
    public RegisteredEpoch Registration { get; init; } = new();

    /// <summary>What the others say of this node's clock; filled where it is registered.</summary>
    public AgreedTime Agreed { get; init; } = new();
}
