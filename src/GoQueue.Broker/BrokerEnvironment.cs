using System.Runtime.CompilerServices;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Health;
using GoQueue.Broker.Journaling;
using GoQueue.Broker.Quotas;
using GoQueue.Broker.Registration;
using GoQueue.Broker.Replication;
using GoQueue.Broker.Tiering;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Quorum;
using GoQueue.Storage.Directories;
using GoQueue.Threading;
using Microsoft.Extensions.Logging;

namespace GoQueue.Broker;

/// <summary>The dependencies that the host provides to the broker. The simulator substitutes all of them.</summary>
public sealed record BrokerEnvironment
{
    /// <summary>Runs the partition loops, which write and fsync.</summary>
    public required ITurnScheduler Committers { get; init; }

    /// <summary>Runs disk reads of older data. Separate from the committers so that reads and writes do not block each other.</summary>
    public required ITurnScheduler Readers { get; init; }

    /// <summary>
    /// Opens, closes and deletes partitions without blocking publishes or reads. There can be thousands at a time, each with several
    /// fsyncs, which file systems merge when they are concurrent. Null uses <c>Committers</c> and <c>Readers</c>.
    /// </summary>
    public ITurnScheduler? Openers { get; init; }

    /// <summary>Runs the disk probe, which must not queue behind other work. Null disables the probe.</summary>
    public ITurnScheduler? Prober { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>
    /// The clock for group member sessions. Null uses <see cref="Time"/>. Set it when the host advances that clock ahead of other
    /// processes.
    /// </summary>
    public TimeProvider? Sessions { get; init; }

    /// <summary>Provides timers that may fire early so that they can be coalesced. Null uses <see cref="Time"/>.</summary>
    public TimeProvider? EarlyTimers { get; init; }

    /// <summary>Provides the timers for loops that poll several times a second.</summary>
    internal TimeProvider LoopTimers => EarlyTimers ?? Time;

    /// <summary>Returns true when the CPUs are nearly saturated. Must be thread-safe and fast. The default always returns false.</summary>
    public Func<bool> IsMachineBusy { get; init; } = static () => false;

    /// <summary>Generates random ids. The simulator derives them from its seed.</summary>
    public required Func<Guid> NewId { get; init; }

    public required ILogger Logger { get; init; }

    public required BrokerMetrics Metrics { get; init; }

    internal TaskObserver Tasks => new(Logger, Metrics.TaskFailures);

    /// <summary>The node's combined memory limit for buffers and caches. Unlimited by default.</summary>
    public MemoryBudget Memory { get; init; } = MemoryBudget.Unlimited;

    /// <summary>The disk of the data directory. It has no reserve by default.</summary>
    public DiskSpace Disk { get; init; } = DiskSpace.Unlimited;

    /// <summary>Returns the other nodes that report a full disk. Must be thread-safe and fast.</summary>
    public Func<NodeList> FullPeers { get; init; } = static () => NodeList.Empty;

    /// <summary>Returns <see cref="FullPeers"/>, and this node if it is in a cluster and its own disk is full.</summary>
    public NodeList FullNodes() => Disk.IsFull && Peers is { } peers ? FullPeers().With(peers.Self) : FullPeers();

    /// <summary>Tracks the tenants that are writing. If null, their writes are never split into several fsyncs.</summary>
    public WritingTenants? Writing { get; init; }

    /// <summary>The transport to other nodes. Null on a standalone node, whose partitions have one replica.</summary>
    public IPeerTransport? Peers { get; init; }

    /// <summary>
    /// Used to confirm that this node still leads a partition; the same object as the metadata log. If null, leadership is not confirmed,
    /// and rejections by a stale leader are final.
    /// </summary>
    public IMetadataQuorum? Quorum { get; init; }

    /// <summary>
    /// Called when this node, as controller, decides an election that may lose acknowledged records. Must be fast. If null, the election is
    /// only logged.
    /// </summary>
    public Action<PartitionChange>? UncleanElections { get; init; }

    /// <summary>Called with a tenant that reached its share of the memory for classic Kafka groups. Must not block.</summary>
    public Action<string>? GroupMemoryExceeded { get; init; }

    /// <summary>Called with a tenant whose groups reached their share of this node's cursors. Must not block.</summary>
    public Action<string>? CursorsExceeded { get; init; }

    /// <summary>The shared journal. The broker sets it before it opens a partition.</summary>
    internal JournalLoop? Journal { get; init; }

    /// <summary>The store for tiered topics. Null disables uploads. It belongs to the host and outlives the broker.</summary>
    public IObjectStore? ObjectStore { get; init; }

    /// <summary>If null, the node takes no continuous backups and does not check which cluster owns the object store.</summary>
    public BackupOptions? Backup { get; init; }

    /// <summary>Set by the broker if <see cref="ObjectStore"/> is.</summary>
    internal TieredStorage? Tiering { get; init; }

    /// <summary>Receives message trace events. Null disables tracing.</summary>
    internal TraceBuffer? Traces { get; init; }

    /// <summary>The incarnation of the data directory; empty for a broker that does not register.</summary>
    public Guid Incarnation { get; init; }

    /// <summary>The broker epoch of this process, set on registration.</summary>
    public RegisteredEpoch Registration { get; init; } = new();

    /// <summary>The cluster's estimate of this node's clock skew, updated by the broker registration.</summary>
    public AgreedTime Agreed { get; init; } = new();

    /// <summary>Bounds the buffers and the disk load of the passes that free released messages.</summary>
    internal SemaphoreSlim FreeingPasses { get; } = new(2, 2);

    internal PeerLatency Latency { get; } = new();

    internal StoredTime StoredTime { get; } = new();

    internal RestartWait RestartWait { get; } = new();

    internal PartitionOutages Outages { get; } = new();

    /// <summary>Finds the groups that read a partition's topic. Empty until the node has started its loops.</summary>
    internal StrongBox<Func<TopicPartition, Task>?> SurveyReaders { get; } = new();

    /// <summary>False until the cluster has checked this node's clock, which may have changed while the machine was off.</summary>
    internal bool IsClockVerified => Quorum is null || Agreed.IsKnown;

    /// <summary>Set by <see cref="WithAgreedClocks"/>.</summary>
    internal CorrectedTime? Corrected { get; private init; }

    /// <summary>
    /// Returns whether data may be deleted by a time that was just read. It may not before the clock is verified, or shortly after a
    /// forward jump.
    /// </summary>
    internal bool MayExpireAt(UnixMillis now) =>
        IsClockVerified && now.Value - UnixMillis.From(Corrected ?? Time).Value < AgreedTime.MaxSkewMillis;

    /// <summary>The time without a recent forward jump, or zero until the clock is verified. Use it only in comparisons.</summary>
    internal UnixMillis ExpiryTime => IsClockVerified ? UnixMillis.From(Corrected ?? Time) : new UnixMillis(0);

    /// <summary>Returns the arrival time for an append to a log.</summary>
    internal UnixMillis TakeAppendTime()
    {
        bool isAgreed = IsClockVerified; // before the time is read
        UnixMillis now = UnixMillis.From(Time);
        StoredTime.Cover(now, isAgreed);
        return now;
    }

    /// <summary>Replaces the host's clocks, so that no component of the broker reads a time that the cluster contradicts.</summary>
    internal BrokerEnvironment WithAgreedClocks() =>
        this with
        {
            Time = new AgreedClock(Time, Agreed),
            Sessions = Sessions is null ? null : new AgreedClock(Sessions, Agreed),
            Corrected = new CorrectedTime(Time, Agreed),
        };
}
