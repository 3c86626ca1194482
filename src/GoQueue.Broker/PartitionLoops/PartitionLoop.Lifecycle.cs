using GoQueue.Broker.Replication;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions;
using GoQueue.Replication;
using GoQueue.Storage;
using GoQueue.Storage.Directories;
using Microsoft.Extensions.Logging;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Opening with recovery and replay, changing settings, maintenance, closing.</summary>
internal sealed partial class PartitionLoop
{
    private ITimer? flushTimer;
    private volatile bool closed;

    /// <summary>
    /// Opens and recovers the log, then restores the state from the newest snapshot and the records after it. The replica has no role until
    /// a view is applied. Performs blocking disk I/O.
    /// </summary>
    public static PartitionLoop Open(
        TopicPartition partition,
        NodeId self,
        ILogDirectory directory,
        PartitionLoopOptions options,
        BrokerEnvironment environment,
        BrokerReplication replication
    )
    {
        UnixMillis now = UnixMillis.From(environment.Time);
        PartitionLog partitionLog = PartitionLog.Open(
            directory,
            LogIdentity.Of(partition),
            options.ToLogOptions(),
            now,
            hasMoreToRead: true
        );
        try
        {
            if (!options.KnownDamage.IsNone)
            {
                partitionLog.RecordCorruption(options.KnownDamage);
            }

            // What recovery found may be in the page cache only; it counts as durable after this flush (rule 1, flush then count).
            partitionLog.Flush();
            PartitionFold fold = new(partition, partitionLog, environment.Logger);
            partitionLog.Opened();
            PartitionReplica replica = new(self, options.Replica);
            replica.Open(
                partitionLog.StartOffset,
                partitionLog.FlushedOffset,
                partitionLog.CommittedEnd,
                partitionLog.PromisedStart,
                partitionLog.ReportedStart
            );
            return new PartitionLoop(partition, options, partitionLog, fold, replica, environment, replication);
        }
        catch
        {
            partitionLog.Dispose();
            throw;
        }
    }

    /// <summary>Completes pending requests, snapshots the state and closes the log with a clean-shutdown marker. Idempotent.</summary>
    /// <param name="hurry">If cancelled, only flushes the log, which makes the next start slower.</param>
    public async Task CloseAsync(CancellationToken hurry = default)
    {
        await Maintenance.StopAsync();
        inbox.Close(new Error(ErrorCode.ShuttingDown, $"partition {Partition} is closing"));
        inbox.MoveTo(closers);
        await inbox.PostAsync(() => CloseInTurn(hurry));
    }

    /// <summary>Applies retention and expires idle producers on the partition loop. A failure stops the partition.</summary>
    /// <param name="on">Scheduler to use if the partition is idle. Null uses the partition's scheduler.</param>
    public Task MaintainAsync(ITurnScheduler? on = null)
    {
        return inbox.PostAsync(
            () =>
            {
                if (!HasEnded)
                {
                    if (deferredView is { } view)
                    {
                        TakeViewOrDefer(view);
                    }

                    try
                    {
                        Maintain();
                    }
                    catch (DiskFullException full)
                    {
                        Log.DiskFull(log, full, Partition); // harmless; the next pass retries
                    }
                }
            },
            on
        );
    }

    private void UseOptions(PartitionLoopOptions changed)
    {
        if (HasEnded)
        {
            return;
        }

        options = changed;
        partitionLog.Reconfigure(changed.ToLogOptions());
        BecomeDurable();
    }

    private void Maintain()
    {
        UnixMillis now = UnixMillis.From(time);
        partitionLog.CheckLength(); // writes also check this, but an idle partition has none
        fold.DropIncoming(Status.HighWatermark);
        Leased.Trim();
        ApplyRetention(now);
        MarkProducers(now);
        ForgetIds(now);
        if (
            Status is { Role: ReplicaRole.Leader, KnowsStart: true }
            && fold.State.Transactions.ForgetDue(now, Status.LogStart) is { } forgotten
        )
        {
            CommitInternalBatches(forgotten);
        }

        if (options.Topic.CleanupPolicy.Compacts())
        {
            partitionLog.SealAged(now);
        }

        if (
            Status.Role == ReplicaRole.Leader
            && options.Topic.CleanupPolicy.Compacts()
            && fold.State.SnapshotRecordDue(now, partitionLog.EndOffset, options.Topic.MaxMessageBytes) is { } snapshot
        )
        {
            CommitInternalBatches(snapshot); // compaction drops the state records before it
        }

        fold.SaveForNextRound(Status.HighWatermark);
        ScheduleBackgroundWork();
    }

    /// <summary>Appends the record that expires idle producers on all replicas.</summary>
    private void MarkProducers(UnixMillis now)
    {
        (int before, (TimeSpan idle, int kept)) = (fold.State.ProducerCount, options.Producers);
        if (Status.Role != ReplicaRole.Leader || (before <= kept && !HasGroups) || fold.State.ProducerMarkDue(now, idle) is not { } mark)
        {
            return;
        }

        CommitInternalBatches(mark);
        if (fold.State.ProducerCount < before)
        {
            Log.ProducersExpired(log, Partition, before - fold.State.ProducerCount);
        }
    }

    private void CloseInTurn(CancellationToken hurry)
    {
        if (closed)
        {
            return;
        }

        closed = true;
        try
        {
            if (!failed)
            {
                // This turn holds batches that were queued before the close. Write them first.
                RunPublishes();
                partitionLog.Flush();
                if (!hurry.IsCancellationRequested)
                {
                    fold.Save(Status.HighWatermark);
                    PersistStartOnClose();
                    partitionLog.Close();
                }
            }
        }
        finally
        {
            flushTimer?.Dispose();
            replication.Unfollow(this);
            Synchronized.Stop(Status.View, $"partition {Partition} is closed");
            Listeners.LeadershipEnded(permanently: true);
            fold.Files.Dispose();
            duplicateRewriter.Dispose();
            partitionLog.Dispose();
        }
    }

    /// <summary>One timer per partition, armed while there is something to flush (flush mode interval).</summary>
    private void FlushLater()
    {
        if (partitionLog.FlushedOffset == partitionLog.EndOffset || flushTimer is not null)
        {
            return;
        }

        flushTimer = time.CreateTimer(
            _ =>
                inbox.Post(() =>
                {
                    flushTimer?.Dispose();
                    flushTimer = null;
                    if (!HasEnded)
                    {
                        partitionLog.Flush();
                    }
                }),
            null,
            TimeSpan.FromMilliseconds(options.Topic.FlushIntervalMillis),
            Timeout.InfiniteTimeSpan
        );
    }
}
