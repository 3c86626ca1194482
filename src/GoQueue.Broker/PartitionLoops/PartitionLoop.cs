using System.Runtime.ExceptionServices;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Quotas;
using GoQueue.Broker.Replication;
using GoQueue.Core.Scheduling;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions;
using GoQueue.Replication;
using GoQueue.Storage;
using GoQueue.Storage.Directories;
using Microsoft.Extensions.Logging;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// One partition of this node: its turns, which are the only ones to write its log, and the parts that work beside them. Turns of one partition never overlap.
/// </summary>
/// <remarks>
/// A turn takes everything that is waiting, decides each batch against the state, writes the accepted ones with one vectored write,
/// flushes once, and answers. While it flushes, the next group gathers: that is the whole batching, without a timer (performance rule 2). Only small transactions on a busy machine linger.
/// <code>
/// what                                                        owner                who may use it
/// work that waits for a turn; why everything is refused       Door                 any thread
/// role, high watermark, start; publishes that wait for them   ReplicaCell          any thread; only turns change the role and the log's end
/// readers and sessions that are told of changes               PartitionListeners   any thread
/// folded state and its snapshots                              PartitionFold        turns
/// reads                                                       Reader               any thread
/// compaction and scrub                                        Upkeep               rounds of maintenance, beside the turns
/// all other fields                                            this class           turns; what other threads read is volatile
/// </code>
/// <code>
/// state     meaning                                       leaves by
/// Open      takes publishes, serves reads                 Close -> Closed; a failed write or flush -> Failed
/// Failed    refuses everything; what the disk holds is    restart of the node, which goes through recovery; when the file was cut
///           unknown (storage rule 2)                      short by something else, or the node was out of memory or handles, another loop is opened in its place
/// Closed    the log is closed                             never
/// </code>
/// </remarks>
internal sealed partial class PartitionLoop : ITurn
{
    private readonly Door door;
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

    private List<PublishOperation> taken = [];
    private int takenNext; // batches of `taken` before this are ordered or answered
    private volatile bool failed; // ticks of other threads read it
    private List<Action> takenCommands = [];
    private volatile PartitionLoopOptions options; // changed in a turn, read anywhere

    private PartitionLoop(TopicPartition partition, PartitionLoopOptions options, PartitionLog partitionLog, PartitionFold fold, PartitionReplica replica, BrokerEnvironment environment, BrokerReplication replication)
    {
        Partition = partition;
        this.replication = replication;
        registration = environment.Registration;
        epochAtOpen = partitionLog.Epochs.Latest;
        this.options = options;
        this.partitionLog = partitionLog;
        partitionLog.FoundDamage = LookAfter;
        this.fold = fold;
        Cell = new ReplicaCell(partition, replica, new LogEpochs(partitionLog), end => fold.Transactions.Stable.At(end));
        door = new Door(partition, this, environment.Committers, environment.Time);
        Reader = new Reader(partition, partitionLog, fold, Cell, Listeners, door, replication.Proofs, environment);
        Upkeep = new Upkeep(partition, partitionLog, fold, Cell, door, environment);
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

    /// <summary>The replica of this partition. Any thread may ask it; steps are taken through the loop, which carries out what follows from them.</summary>
    public ReplicaCell Cell { get; }

    public ReplicaStatus Status => Cell.Status;

    public PartitionListeners Listeners { get; } = new();

    public Reader Reader { get; }

    public Upkeep Upkeep { get; }

    public TopicSettings Topic => options.Topic;

    public long SizeBytes => partitionLog.SizeBytes;

    /// <summary>Why this partition refuses everything, or none.</summary>
    public Error Refusal => door.Refusal;

    public void RunTurn()
    {
        door.Take(ref taken, ref takenCommands);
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
        door.EndTurn();
    }

    private void RunCommands()
    {
        foreach (Action command in takenCommands)
        {
            command();
        }
    }

    /// <summary>Stops the partition after a failure of the disk or of one of our own rules. Nothing after it is served from this log.</summary>
    private void Fail(Exception failure)
    {
        ErrorCode code = failure is InvariantViolationException ? ErrorCode.Internal : failure is OutOfMemoryException ? ErrorCode.Overloaded : ErrorCode.StorageFailure;
        mustReopen = failure is DamagedLogException or OutOfMemoryException or OutOfHandlesException or { InnerException: OutOfHandlesException };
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
        Error why = new(code, $"partition {Partition} stopped: {failure.Message}; {(mustReopen ? "its log is being reopened" : "restart the node to recover it")}");
        door.Close(why);
        flushTimer?.Dispose();

        // What was being written may or may not be there; what was not begun is refused.
        PublishReceipt unknown = PublishReceipt.Refused(ErrorCode.OutcomeUnknown, why.Detail);
        foreach (PublishOperation operation in ordered)
        {
            operation.Complete(unknown);
        }

        ordered.Clear();
        Cell.Stop(Status.View, why.Detail); // it must not judge its followers: they cannot fetch from it, so it would find them slow and propose to go on alone
        Listeners.LeadershipEnded(forGood: true);
        LookAfter();
        replication.Failed(this);

        RefuseEarly(why);
        PublishReceipt refused = new(why, Offset.None, UnixMillis.None, 0, Flushed: false);
        for (; takenNext < taken.Count; takenNext++)
        {
            taken[takenNext].Complete(refused);
        }
    }

    /// <summary>Hands what a turn left to be done, but no publish waits for, to the threads beside it.</summary>
    private void ScheduleWorkBeside()
    {
        if (partitionLog.HasWorkBeside && rollCompletion.TryAsk())
        {
            readers.Schedule(rollCompletion);
        }

        if (fold.Files.HasWork && tidying.TryAsk())
        {
            readers.Schedule(tidying);
        }

        if (partitionLog.WantsSpare)
        {
            readers.Schedule(sparePreparation);
        }
    }

    /// <summary>
    /// Completes a sealed segment and writes the snapshot of the fold; a failure stops the partition in its next turn. At most one is under way: on a slow disk
    /// every group would ask for another.
    /// </summary>
    private sealed class RollCompletion(PartitionLoop loop) : ITurn
    {
        private bool isAsked;

        public bool TryAsk() => !Interlocked.Exchange(ref isAsked, true);

        public void RunTurn()
        {
            try
            {
                loop.partitionLog.FinishRoll();
            }
            catch (Exception failure)
            {
                loop.door.Post(() =>
                {
                    if (!loop.HasEnded)
                    {
                        ExceptionDispatchInfo.Throw(failure);
                    }
                });
            }
            finally
            {
                Volatile.Write(ref isAsked, false);
            }
        }
    }

    /// <summary>Writes the next segment's zeros apart from the turns, which it would hold up.</summary>
    private sealed class SparePreparation(PartitionLog partitionLog) : ITurn
    {
        public void RunTurn() => partitionLog.PrepareSpare();
    }
}
