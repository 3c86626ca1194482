using GoQueue.Broker.Cursors;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Replication;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Topics;
using GoQueue.Replication;
using GoQueue.Storage;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Advances the log start offset for retention and explicit deletion (ADR 0017). The leader promises a new start, and the followers then
/// promise it too. Once the leader announces the new start, each replica deletes older data independently.
/// </summary>
internal sealed class LogStartKeeper(
    PartitionLoop loop,
    PartitionLog partitionLog,
    PartitionFold fold,
    PartitionInbox inbox,
    PartitionDisk disk,
    LeaderRetention retention,
    GroupCommit commit,
    BrokerReplication replication,
    BrokerEnvironment environment
)
{
    private readonly DeletedGap gap = new(partitionLog);
    private bool promiseBlockedByDisk; // disk was full; retried by the next maintenance pass; loop only

    /// <summary>Applies retention: promises a new start and deletes segments below the log start offset.</summary>
    /// <param name="mayExpire">False if the time is in doubt. The start then stays.</param>
    public void ApplyRetention(UnixMillis now, bool mayExpire)
    {
        TopicSettings topic = loop.Options.Topic;
        promiseBlockedByDisk = false;
        now = loop.Options.Pause.TimeFor(now, topic.RetentionMillis);
        Offset promised = loop.Status.PromisedStart;
        Offset start = mayExpire ? retention.FindStart(loop.Options, loop.Status, now) : promised;
        Promise(start);
        if (start == promised && KeepPromise())
        {
            replication.Positioned(loop); // the promise had been blocked by a full disk
        }

        if (start > promised)
        {
            commit.CommitInternalBatches(retention.ReportLoss(promised, start));
        }

        if (disk.IsAnyNodeFull && HasOnlyStateRecordsLeft())
        {
            Promise(loop.Status.HighWatermark); // they would keep the last segment, and the deleted messages in it, on disk
        }

        if (loop.Status.Role != ReplicaRole.None && partitionLog.HasSegmentsBelow(loop.Status.LogStart))
        {
            loop.Leased.Preserve(loop.Status.LogStart);
            Offset before = partitionLog.StartOffset;
            Offset after = partitionLog.DeleteBelow(Offset.Min(loop.Status.LogStart, fold.PrepareDeletableEnd(loop.Status.HighWatermark)));
            if (after > before)
            {
                Log.RetentionApplied(environment.Logger, loop.Partition, before, after);
            }
        }

        // if both are equal, a restarted leader can report the start immediately
        partitionLog.PersistStart(loop.Status.PromisedStart, loop.Status.LogStart);
    }

    /// <summary>
    /// On a follower, persists the leader's promised start once it is known to be committed. Returns true if the leader must be notified.
    /// </summary>
    public bool KeepPromise()
    {
        Offset due = loop.Status.DuePromise;
        if (due.IsNone || promiseBlockedByDisk || loop.HasEnded)
        {
            return false;
        }

        try
        {
            Promise(due);
            return true;
        }
        catch (DiskFullException full)
        {
            promiseBlockedByDisk = true;
            Log.DiskFull(environment.Logger, full, loop.Partition);
            return false;
        }
    }

    /// <inheritdoc cref="DeletedGap.Covers"/>
    public bool HasNoMessages(OffsetRange range) => gap.Covers(range, fold.State.Cursors);

    public void PersistStartOnClose()
    {
        try
        {
            partitionLog.PersistStart(loop.Status.PromisedStart, loop.Status.LogStart);
        }
        catch (DiskFullException full)
        {
            Log.DiskFull(environment.Logger, full, loop.Partition);
        }
    }

    /// <summary>
    /// Handles a <see cref="MessageDeletion"/> request. Responds once every in-sync replica has promised the new start, so that no future
    /// leader reports an earlier one.
    /// </summary>
    public async ValueTask<OperationReply> DeleteMessagesAsync(
        ReadOnlyMemory<byte> body,
        TimeSpan atMost,
        CancellationToken cancellationToken
    )
    {
        if (MessageDeletion.ReadOffset(body.Span) is not { } before)
        {
            return OperationReply.Refused(
                ErrorCode.MalformedRequest,
                $"a deletion request of {body.Length} bytes is not supported by this node"
            );
        }

        LeaderEpoch epoch = loop.Status.LeadingEpoch;
        if (epoch != LeaderEpoch.None && !await loop.ProveLeadershipAsync(epoch))
        {
            return OperationReply.Refused(LeadershipProofs.NotProved(loop.Partition, epoch));
        }

        using StartWatch watch = new(loop.Listeners);
        Result<Offset> promised = new Error(ErrorCode.StorageFailure, $"partition {loop.Partition} has stopped");
        await inbox.PostAsync(() => promised = PromiseBefore(before, epoch));
        if (!promised.TryGet(out Offset start, out Error error))
        {
            return OperationReply.Refused(error);
        }

        long began = environment.Time.GetTimestamp();
        while (true)
        {
            TaskCompletionSource moved = watch.Next;
            if (loop.Status.LeadingEpoch != epoch)
            {
                return OperationReply.Refused(
                    ErrorCode.NotLeader,
                    $"the leader of partition {loop.Partition} changed before the log start offset was advanced"
                );
            }

            if (loop.Status.LogStart >= start)
            {
                await loop.MaintainAsync(); // free local disk space now; followers do so in their next maintenance pass
                return MessageDeletion.Reply(loop.Status.LogStart);
            }

            TimeSpan left = atMost - environment.Time.GetElapsedTime(began);
            if (left <= TimeSpan.Zero || cancellationToken.IsCancellationRequested)
            {
                return OperationReply.Refused(
                    ErrorCode.Timeout,
                    $"partition {loop.Partition.Partition} will start at offset {start}, but not all in-sync replicas have confirmed this "
                        + "yet; retry"
                );
            }

            await moved.CompletedAsync(left, environment.Time, cancellationToken);
        }
    }

    /// <summary>Whether this replica leads and all its messages are deleted, as after a purge that the groups' commits follow.</summary>
    private bool HasOnlyStateRecordsLeft() =>
        loop.Status is { Role: ReplicaRole.Leader, KnowsStart: true, KnowsEnd: true, PromisedStart.Value: > 0 }
        && loop.Topic.CleanupPolicy.Deletes()
        && commit.EndOfMessages <= loop.Status.PromisedStart;

    /// <summary>Persists a promised start before it takes effect or is reported.</summary>
    private void Promise(Offset start)
    {
        if (start <= loop.Status.PromisedStart)
        {
            return;
        }

        partitionLog.PersistStart(start, loop.Status.LogStart);
        gap.MoveTo(start, fold.State.Cursors);
        loop.ApplyEffects(loop.Synchronized.Promise(start));
        if (loop.Status.Role == ReplicaRole.Leader)
        {
            DeletedStateRecords.MoveOffsets(replication.Metadata, environment.Tasks, loop.Partition, start, HasNoMessages);
        }
    }

    /// <summary>Validates and promises the new log start. Runs on the partition loop.</summary>
    private Result<Offset> PromiseBefore(Offset before, LeaderEpoch epoch)
    {
        if (loop.HasEnded)
        {
            return loop.CloseError;
        }

        if (loop.Status.LeadingEpoch != epoch || loop.Status.NotLeaderError.Code != ErrorCode.None)
        {
            return loop.Status.NotLeaderError.Code != ErrorCode.None
                ? loop.Status.NotLeaderError
                : new Error(ErrorCode.NotLeader, $"the leader epoch of partition {loop.Partition} has changed");
        }

        if (!loop.Status.KnowsStart || !loop.Status.KnowsEnd)
        {
            return new Error(
                ErrorCode.OffsetNotAvailable,
                $"the new leader of partition {loop.Partition} does not know its start and end offsets yet"
            );
        }

        Offset end = loop.Status.HighWatermark;
        if (MessageDeletion.Check(loop.Topic.CleanupPolicy, loop.Partition.Partition, before, end) is { } wrong)
        {
            return wrong;
        }

        Offset start = before.IsNone ? end : before;
        try
        {
            Promise(start);
            return start;
        }
        catch (DiskFullException full)
        {
            return new Error(full.Code, full.Message);
        }
    }
}
