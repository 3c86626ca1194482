using System.Runtime.ExceptionServices;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Quotas;
using GoQueue.Broker.Replication;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions;
using GoQueue.Replication;
using GoQueue.Storage;
using GoQueue.Storage.Directories;
using Microsoft.Extensions.Logging;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Runs one local partition as a sequence of non-overlapping turns, which are the only writers of its log. Also owns the components that
/// work outside the turns.
/// </summary>
/// <remarks>
/// A turn dequeues all waiting batches, checks each against the state, appends the accepted ones with one vectored write, fsyncs once and
/// acknowledges. The next group accumulates during the fsync, so batching needs no timer (performance rule 2). Only small transactions on a
/// busy machine linger.
/// <code>
/// data                                                 owner                 access
/// queued work; the error after close or failure        PartitionInbox        any thread
/// role, high watermark, log start; pending acks        SynchronizedReplica   any thread; only turns change the role and log end
/// waiting readers and follower sessions                PartitionListeners    any thread
/// partition state and snapshots                        PartitionFold         turns
/// reads                                                Reader                any thread
/// compaction and scrubbing                             LogMaintenance        maintenance loops, outside turns
/// all other fields                                     this class            turns; fields that other threads read are volatile
/// </code>
/// <code>
/// state    meaning                                 transition
/// Open     accepts publishes, serves reads         Close -> Closed; a failed write or fsync -> Failed
/// Failed   rejects all requests; disk contents     a node restart recovers it; after external truncation, or running out of
///          are unknown (storage rule 2)            memory or file handles, a new loop replaces it
/// Closed   the log is closed                       none
/// </code>
/// </remarks>
internal sealed partial class PartitionLoop : ITurn
{
    private readonly PartitionInbox inbox;
    private readonly ITurnScheduler readers;
    private readonly ITurnScheduler closers;
    private readonly SparePreparation sparePreparation;
    private readonly RollCompletion rollCompletion;
    private readonly FileTidying tidying;
    private readonly BrokerMetrics metrics;
    private readonly TimeProvider time;
    private readonly Func<bool> isMachineBusy;
    private readonly WritingTenants? writing;
    private readonly ILogger log;
    private readonly PartitionLog partitionLog;
    private readonly BrokerReplication replication;
    private readonly RegisteredEpoch registration;
    private readonly PartitionFold fold;
    private readonly LeaderRetention retention;

    private List<PublishOperation> taken = [];
    private int takenNext; // earlier entries of `taken` are sequenced or completed
    private volatile bool failed; // ticks of other threads read it
    private List<Action> takenCommands = [];
    private volatile PartitionLoopOptions options; // changed in a turn, read anywhere

    private PartitionLoop(
        TopicPartition partition,
        PartitionLoopOptions options,
        PartitionLog partitionLog,
        PartitionFold fold,
        PartitionReplica replica,
        BrokerEnvironment environment,
        BrokerReplication replication
    )
    {
        Partition = partition;
        this.replication = replication;
        registration = environment.Registration;
        epochAtOpen = partitionLog.Epochs.Latest;
        this.options = options;
        this.partitionLog = partitionLog;
        partitionLog.OnCorruption = WatchIfNeeded;
        this.fold = fold;
        disk = new PartitionDisk(partition, environment);
        retention = new LeaderRetention(partition, partitionLog, fold, replication.Metadata, environment);
        Synchronized = new SynchronizedReplica(partition, replica, new LogEpochs(partitionLog), end => fold.Transactions.Stable.At(end));
        inbox = new PartitionInbox(partition, this, environment.Committers, environment.Time);
        Reader = new Reader(partition, partitionLog, fold, Synchronized, Listeners, inbox, replication.Proofs, environment);
        Maintenance = new LogMaintenance(partition, partitionLog, fold, Synchronized, inbox, environment);
        readers = environment.Readers;
        closers = environment.Openers ?? environment.Committers;
        sparePreparation = new SparePreparation(partitionLog);
        rollCompletion = new RollCompletion(this);
        tidying = new FileTidying(this);
        metrics = environment.Metrics;
        time = environment.Time;
        isMachineBusy = environment.IsMachineBusy;
        writing = environment.Writing;
        traces = environment.Traces;
        log = environment.Logger;
    }

    public TopicPartition Partition { get; }

    /// <summary>
    /// The replica state. Any thread may query it. Change it only through this class, which applies the resulting effects.
    /// </summary>
    public SynchronizedReplica Synchronized { get; }

    public ReplicaStatus Status => Synchronized.Status;

    public PartitionListeners Listeners { get; } = new();

    public Reader Reader { get; }

    public LogMaintenance Maintenance { get; }

    public TopicSettings Topic => options.Topic;

    public long SizeBytes => partitionLog.SizeBytes;

    /// <summary>The error with which the partition rejects all requests, or None.</summary>
    public Error CloseError => inbox.CloseError;

    public void RunTurn()
    {
        inbox.Take(ref taken, ref takenCommands);
        try
        {
            RunCommands();
            FlushFetched();
            RunPublishes();
        }
        catch (Exception failure)
        {
            Fail(failure);
        }

        Invariant.Check(takenNext == taken.Count, "every batch taken into a turn is ordered or answered", taken.Count, takenNext);
        taken.Clear();
        takenNext = 0;
        takenCommands.Clear();
        disk.EndTurn();
        inbox.EndTurn();
    }

    private void RunCommands()
    {
        foreach (Action command in takenCommands)
        {
            command();
        }
    }

    /// <summary>Stops the partition after a disk failure or an invariant violation. The log serves no further requests.</summary>
    private void Fail(Exception failure)
    {
        ErrorCode code =
            failure is InvariantViolationException ? ErrorCode.Internal
            : failure is OutOfMemoryException ? ErrorCode.Overloaded
            : ErrorCode.StorageFailure;
        mustReopen =
            failure is DamagedLogException or OutOfMemoryException or OutOfHandlesException or { InnerException: OutOfHandlesException };
        if (failure is DamagedLogException)
        {
            Log.CutShort(log, failure, Partition);
        }
        else if (mustReopen)
        {
            Log.Starved(log, failure, Partition);
        }
        else
        {
            Log.PartitionFailed(log, failure, Partition, code);
        }

        metrics.PartitionFailed();
        failed = true;
        Error reason = new(
            code,
            $"partition {Partition} stopped: {failure.Message}; {(mustReopen ? "its log is being reopened" : "restart the node to recover it")}"
        );
        inbox.Close(reason);
        flushTimer?.Dispose();

        // Batches being written have an unknown outcome; batches not yet started are rejected.
        PublishReceipt unknown = PublishReceipt.Refused(ErrorCode.OutcomeUnknown, reason.Detail);
        foreach (PublishOperation operation in ordered)
        {
            operation.Complete(unknown);
        }

        ordered.Clear();
        // Stop leading. Followers cannot fetch any more, so this replica would otherwise propose removing them from the ISR.
        Synchronized.Stop(Status.View, reason.Detail);
        Listeners.LeadershipEnded(permanently: true);
        WatchIfNeeded();
        replication.Failed(this);

        RejectEarly(reason);
        PublishReceipt refused = new(reason, Offset.None, UnixMillis.None, 0, Flushed: false);
        for (; takenNext < taken.Count; takenNext++)
        {
            taken[takenNext].Complete(refused);
        }
    }

    /// <summary>Schedules background work that no publish waits for.</summary>
    private void ScheduleBackgroundWork()
    {
        if (partitionLog.HasBackgroundWork && rollCompletion.TryMarkScheduled())
        {
            readers.Schedule(rollCompletion);
        }

        if (fold.Files.HasWork && tidying.TryMarkScheduled())
        {
            readers.Schedule(tidying);
        }

        if (partitionLog.WantsSpare)
        {
            readers.Schedule(sparePreparation);
        }
    }

    /// <summary>
    /// Finalizes a sealed segment and writes the state snapshot. A failure stops the partition in its next turn. At most one runs at a
    /// time; on a slow disk every group commit would otherwise schedule another.
    /// </summary>
    private sealed class RollCompletion(PartitionLoop loop) : ITurn
    {
        private bool isScheduled;

        public bool TryMarkScheduled() => !Interlocked.Exchange(ref isScheduled, true);

        public void RunTurn()
        {
            try
            {
                loop.partitionLog.FinishRoll();
            }
            catch (Exception failure)
            {
                loop.inbox.Post(() =>
                {
                    if (!loop.HasEnded)
                    {
                        ExceptionDispatchInfo.Throw(failure);
                    }
                });
            }
            finally
            {
                Volatile.Write(ref isScheduled, false);
            }
        }
    }

    /// <summary>Zero-fills the next segment in the background so that the partition loop is not blocked.</summary>
    private sealed class SparePreparation(PartitionLog partitionLog) : ITurn
    {
        public void RunTurn() => partitionLog.PrepareSpare();
    }
}
