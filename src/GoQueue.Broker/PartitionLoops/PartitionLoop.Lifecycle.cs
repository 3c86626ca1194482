using GoQueue.Broker.Replication;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Core.Records;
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
    /// Opens the log (recovering it) and restores the fold from its newest snapshot and the log above it. It neither leads nor follows before a view says so.
    /// Blocks on the disk; run it on a thread that may.
    /// </summary>
    public static PartitionLoop Open(TopicPartition partition, NodeId self, ILogDirectory directory, PartitionLoopOptions options, BrokerEnvironment environment, BrokerReplication replication)
    {
        UnixMillis now = UnixMillis.From(environment.Time);
        PartitionLog partitionLog = PartitionLog.Open(directory, LogIdentity.Of(partition), options.ToLogOptions(), now, hasMoreToRead: true);
        try
        {
            if (!options.KnownDamage.IsNone)
            {
                partitionLog.NoteDamage(options.KnownDamage);
            }

            // What recovery found may be in the page cache only; it counts as durable after this flush (rule 1, flush then count).
            partitionLog.Flush();
            PartitionFold fold = new(partition, partitionLog, environment.Logger);
            partitionLog.Opened();
            PartitionReplica replica = new(self, options.Replica);
            replica.Open(partitionLog.StartOffset, partitionLog.FlushedOffset, partitionLog.CommittedEnd, partitionLog.PromisedStart, partitionLog.ToldStart);
            return new PartitionLoop(partition, options, partitionLog, fold, replica, environment, replication);
        }
        catch
        {
            partitionLog.Dispose();
            throw;
        }
    }

    /// <summary>Answers what is waiting, saves the fold, closes the log with its clean-shutdown marker. Idempotent.</summary>
    /// <param name="hurry">Cancelled: what was written is flushed, and nothing else is done for the next start, which takes longer then.</param>
    public async Task CloseAsync(CancellationToken hurry = default)
    {
        await Upkeep.StopAsync();
        door.Close(new Error(ErrorCode.ShuttingDown, $"partition {Partition} is closing"));
        door.MoveTo(closers);
        await door.PostAsync(() => CloseInTurn(hurry));
    }

    /// <summary>
    /// Enforces retention and forgets idle producers, inside a turn. Completes when done; a failure stops the partition as any other would.
    /// </summary>
    /// <param name="on">Gives the turn if the partition is idle; null: whoever gives them all.</param>
    public Task MaintainAsync(ITurnScheduler? on = null)
    {
        return door.PostAsync(() =>
        {
            if (!HasEnded)
            {
                if (viewWithoutRoom is { } view)
                {
                    TakeViewIfThereIsRoom(view);
                }

                try
                {
                    Maintain();
                }
                catch (DiskFullException full)
                {
                    Log.DiskFull(log, full, Partition); // nothing is broken by it: the next round tries again
                }
            }
        }, on);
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
        partitionLog.CheckLength(); // as every write does; here for partitions that get none
        fold.DropIncoming(Status.HighWatermark);
        Retire(now);
        MarkProducers(now);
        ForgetIds(now);
        if (Status is { Role: ReplicaRole.Leader, KnowsStart: true } && fold.State.Transactions.ForgetDue(now, Status.LogStart) is { } forgotten)
        {
            CommitApart(forgotten);
        }

        if (options.Topic.CleanupPolicy == CleanupPolicy.Compact)
        {
            partitionLog.SealAged(now);
        }

        if (Status.Role == ReplicaRole.Leader && options.Topic.CleanupPolicy == CleanupPolicy.Compact
            && fold.State.SnapshotRecordDue(now, partitionLog.EndOffset, options.Topic.MaxMessageBytes) is { } snapshot)
        {
            CommitApart(snapshot); // compaction drops the state records before it
        }

        fold.SaveForNextRound(Status.HighWatermark);
        ScheduleWorkBeside();
    }

    /// <summary>Idle producers are forgotten when the log says so, here and on every other replica.</summary>
    private void MarkProducers(UnixMillis now)
    {
        if (Status.Role != ReplicaRole.Leader || fold.State.ProducerMarkDue(now, options.ProducerIdle) is not { } mark)
        {
            return;
        }

        int before = fold.State.ProducerCount;
        CommitApart(mark);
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
                // Batches that came through the door before it closed are in this turn: write them, then close over them.
                RunPublishes();
                partitionLog.Flush();
                if (!hurry.IsCancellationRequested)
                {
                    fold.Save(Status.HighWatermark);
                    NoteStartAtTheEnd();
                    partitionLog.Close();
                }
            }
        }
        finally
        {
            flushTimer?.Dispose();
            replication.Unfollow(this);
            Cell.Stop(Status.View, $"partition {Partition} is closed");
            Listeners.LeadershipEnded(forGood: true);
            fold.Files.Dispose();
            withoutRepeats.Dispose();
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
            _ => door.Post(() =>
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
            Timeout.InfiniteTimeSpan);
    }
}
