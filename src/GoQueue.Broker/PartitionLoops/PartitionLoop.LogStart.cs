using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Replication;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Advances the log start offset on the partition loop (ADR 0017). The leader computes a start from retention and promises it, and the
/// followers then promise it too. Once the leader announces the new start, each replica deletes older data independently.
/// </summary>
internal sealed partial class PartitionLoop
{
    private bool promiseBlockedByDisk; // disk was full; retried by the next maintenance pass; loop only

    /// <summary>The first offset still on disk, at or before the log start offset.</summary>
    public Offset FirstKept => partitionLog.StartOffset;

    /// <summary>Applies retention: promises a new start and deletes segments below the log start offset.</summary>
    private void ApplyRetention(UnixMillis now)
    {
        TopicSettings topic = options.Topic;
        promiseBlockedByDisk = false;
        now = options.Pause.TimeFor(now, topic.RetentionMillis);
        Offset promised = Status.PromisedStart;
        Offset start = retention.FindStart(options, Status, now);
        Promise(start);
        if (start == promised && KeepPromise())
        {
            replication.Positioned(this); // the promise had been blocked by a full disk
        }

        if (start > promised)
        {
            CommitInternalBatches(retention.ReportLoss(promised, start));
        }

        if (disk.IsAnyNodeFull && HasOnlyStateRecordsLeft())
        {
            Promise(Status.HighWatermark); // they would keep the last segment, and the deleted messages in it, on disk
        }

        if (Status.Role != ReplicaRole.None && partitionLog.HasSegmentsBelow(Status.LogStart))
        {
            Leased.Preserve(Status.LogStart);
            Offset before = partitionLog.StartOffset;
            Offset after = partitionLog.DeleteBelow(Offset.Min(Status.LogStart, fold.PrepareDeletableEnd(Status.HighWatermark)));
            if (after > before)
            {
                Log.RetentionApplied(log, Partition, before, after);
            }
        }

        // if both are equal, a restarted leader can report the start immediately
        partitionLog.PersistStart(Status.PromisedStart, Status.LogStart);
    }

    /// <summary>Whether this replica leads and all its messages are deleted, as after a purge that the groups' commits follow.</summary>
    private bool HasOnlyStateRecordsLeft() =>
        Status is { Role: ReplicaRole.Leader, KnowsStart: true, KnowsEnd: true, PromisedStart.Value: > 0 }
        && Topic.CleanupPolicy.Deletes()
        && Interlocked.Read(ref endOfMessages) <= Status.PromisedStart.Value;

    /// <summary>
    /// On a follower, persists the leader's promised start once it is known to be committed. Returns true if the leader must be notified.
    /// </summary>
    private bool KeepPromise()
    {
        Offset due = Status.DuePromise;
        if (due.IsNone || promiseBlockedByDisk || HasEnded)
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
            Log.DiskFull(log, full, Partition);
            return false;
        }
    }

    /// <summary>Persists a promised start before it takes effect or is reported.</summary>
    private void Promise(Offset start)
    {
        if (start <= Status.PromisedStart)
        {
            return;
        }

        partitionLog.PersistStart(start, Status.LogStart);
        ApplyEffects(Synchronized.Promise(start));
    }

    private void PersistStartOnClose()
    {
        try
        {
            partitionLog.PersistStart(Status.PromisedStart, Status.LogStart);
        }
        catch (DiskFullException full)
        {
            Log.DiskFull(log, full, Partition);
        }
    }
}
