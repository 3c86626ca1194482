using GoQueue.Broker.Replication;
using GoQueue.Broker.Replication.Following;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Replication;
using GoQueue.Storage;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Shipping;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// The follower's write path on the partition loop: appends, applies and flushes fetched data, installs shipped segments (ADR 0014), or
/// truncates the log (E4, E8).
/// </summary>
internal sealed class FollowerWriter(
    PartitionLoop loop,
    PartitionLog partitionLog,
    PartitionFold fold,
    PartitionInbox inbox,
    PartitionDisk disk,
    PartitionBackgroundWork background,
    LogFlusher flusher,
    LogStartKeeper logStart,
    BrokerReplication replication,
    BrokerEnvironment environment
)
{
    private readonly List<PublishOperation> noPublishes = [];
    private readonly LeaderEpoch epochAtOpen = partitionLog.Epochs.Latest;
    private long committedAtOpen = loop.Options.Inventory?.End.Value ?? 0;
    private bool hasFetched; // this turn appended replicated data

    /// <summary>The offset below which the records from before the restart are known to be committed. Thread-safe.</summary>
    public Offset CommittedAtOpen => new(Volatile.Read(ref committedAtOpen));

    public void ApplyFetched(in PartitionFetchResponse response, FetchedRun? run)
    {
        try
        {
            if (loop.HasEnded)
            {
                return;
            }

            loop.ApplyEffects(
                loop.Synchronized.HandleFetchResponse(response, run is not null, partitionLog.StartOffset, out FollowerStep step)
            );
            Follow(step, run, response.ReplayStart);
        }
        finally
        {
            run?.Dispose();
        }
    }

    /// <summary>
    /// Flushes this turn's replicated data with one fsync, persists any due promised start, and reports the new position to the leader.
    /// </summary>
    public void FlushFetched()
    {
        if (loop.HasEnded)
        {
            return;
        }

        bool hasNews = hasFetched;
        if (hasFetched)
        {
            flusher.BecomeDurable();
            if (flusher.IsDeferred)
            {
                return; // called again when the turn resumes
            }

            hasFetched = false;
            fold.TakeIncoming(loop.Status.HighWatermark);
            logStart.Space.FollowLeader();
            background.Schedule();
        }

        hasNews |= logStart.KeepPromise();
        if (hasNews)
        {
            replication.Positioned(loop);
        }
    }

    /// <summary>Truncates the log, leader epochs, snapshots and state together (E8).</summary>
    public void Truncate(in FollowerStep step)
    {
        Offset before = partitionLog.EndOffset;
        LeaderEpoch lastEpoch = partitionLog.Epochs.EpochAt(new Offset(before.Value - 1));
        bool wasCommitted = step.TruncateTo < CommittedAtOpen && loop.Topic.FlushMode == TopicFlushMode.Flush;
        bool isLoss =
            step.TruncateTo < before
            && (
                step.IsBelowHighWatermark
                || wasCommitted
                || replication.Losses.MayBeCommitted(loop.Partition, lastEpoch, lastEpoch <= epochAtOpen)
            );
        if (isLoss && partitionLog.KeepCopy(step.TruncateTo) is null)
        {
            throw new DiskFullException($"partition {loop.Partition}, which must keep a copy of its diverging records");
        }

        loop.Synchronized.BeginTruncation();
        try
        {
            partitionLog.TruncateTo(Offset.Max(step.TruncateTo, partitionLog.StartOffset));
        }
        catch
        {
            loop.Synchronized.EndTruncation(null);
            throw;
        }

        if (step.IsBelowHighWatermark)
        {
            environment.Metrics.TruncatedBelowHighWatermark();
            Log.TruncatedBelowHighWatermark(environment.Logger, loop.Partition, step.TruncateTo, loop.Status.HighWatermark);
        }

        Volatile.Write(ref committedAtOpen, Offset.Min(CommittedAtOpen, partitionLog.EndOffset).Value);
        fold.Restore();
        if (fold.HasLostState && partitionLog.Gaps.ReplayStart > partitionLog.StartOffset)
        {
            fold.AwaitRebuild(); // an unclean election has removed the snapshots of the freed records
        }

        fold.Tier.CheckAfterTruncation(loop.Status.LogStart, step.IsBelowHighWatermark);
        loop.Synchronized.EndTruncation(partitionLog.EndOffset);
        Log.Truncated(environment.Logger, loop.Partition, before, partitionLog.EndOffset);
        if (isLoss)
        {
            replication.Losses.ReportTruncation(loop.Partition, new OffsetRange(partitionLog.EndOffset, before), lastEpoch);
        }
    }

    /// <summary>Allocates the file for an incoming segment. Performs blocking disk I/O.</summary>
    /// <exception cref="DiskFullException">The disk is full.</exception>
    public IncomingSegment BeginIncoming(SealedSegment segment)
    {
        disk.AdmitReplicated(segment.SizeBytes);
        return partitionLog.BeginIncoming(segment);
    }

    /// <summary>
    /// Installs a received and verified segment, if the log still ends at its base offset and the leader epoch is unchanged. The segment is
    /// then applied, counted as durable and reported to the leader. Errors: PreconditionFailed, DiskFull, StorageFailure.
    /// </summary>
    public async Task<Error?> AdoptAsync(IncomingSegment incoming, LeaderEpoch epoch)
    {
        Error? refused = new Error(ErrorCode.StorageFailure, $"partition {loop.Partition} failed");
        await inbox.PostAsync(() => refused = Adopt(incoming, epoch));
        return refused;
    }

    private void Follow(in FollowerStep step, FetchedRun? run, Offset replayStart)
    {
        switch (step.Move)
        {
            case FollowerMove.Append when !fold.HasStateAt(replayStart) && !loop.Options.Replica.Has(DeliberateBugs.ReplayFreedLog):
                replication.CatchUp(loop);
                break;
            case FollowerMove.Append when run is not null:
                AppendFetched(run, replayStart);
                break;
            case FollowerMove.Truncate:
                TruncateOrRetry(step);
                break;
            case FollowerMove.Retry:
                replication.RetryLater(loop);
                break;
            case FollowerMove.CatchUp:
                replication.CatchUp(loop);
                break;
            case FollowerMove.Ship:
                replication.Ship(loop);
                break;
        }
    }

    private void AppendFetched(FetchedRun run, Offset replayStart)
    {
        if (run.First < partitionLog.EndOffset)
        {
            Log.UnfitData(environment.Logger, loop.Partition, run.First, partitionLog.EndOffset);
            replication.RetryLater(loop);
            return;
        }

        UnixMillis now = environment.TakeAppendTime();
        Offset before = partitionLog.EndOffset;
        try
        {
            partitionLog.PieceBytes = environment.Writing?.RecordWrite(loop.Options.Tenant) ?? int.MaxValue;
            disk.AdmitReplicated(run.Slice.Length);
            partitionLog.Gaps.RaiseReplayStart(replayStart);
            flusher.BeforeAppend(run.Slice.Length, now);
            partitionLog.AppendReplicated(run.Slice, now);
            disk.Written();
        }
        catch (DiskFullException full)
        {
            disk.WriteFailed(full);
            replication.RetryLater(loop);
        }

        fold.Fetched(run.Slice.Span, before, run.Ids);
        loop.ApplyEffects(loop.Synchronized.Appended(partitionLog.EndOffset, noPublishes, loop.Now));
        hasFetched |= partitionLog.EndOffset > before;
        environment.Metrics.Replicated(run.Slice.Length);
    }

    /// <summary>
    /// Truncates the log, which first writes an intent record. If the disk is full, leaves the log unchanged and fetches again later.
    /// </summary>
    private void TruncateOrRetry(in FollowerStep step)
    {
        try
        {
            Truncate(step);
            disk.Written();
            replication.Positioned(loop);
        }
        catch (DiskFullException full)
        {
            disk.WriteFailed(full);
            replication.RetryLater(loop);
        }
    }

    private Error? Adopt(IncomingSegment incoming, LeaderEpoch epoch)
    {
        if (loop.HasEnded || !loop.Synchronized.MayAdopt(epoch, incoming.Described.BaseOffset))
        {
            return new Error(
                ErrorCode.PreconditionFailed,
                $"partition {loop.Partition} no longer ends at offset {incoming.Described.BaseOffset} in epoch {epoch}"
            );
        }

        UnixMillis now = environment.TakeAppendTime();
        Offset from = partitionLog.EndOffset;
        try
        {
            partitionLog.Adopt(incoming, now);
            disk.Written();
        }
        catch (DiskFullException full)
        {
            disk.WriteFailed(full);
            return new Error(full.Code, full.Message);
        }

        fold.Adopted(from);
        loop.ApplyEffects(loop.Synchronized.Appended(partitionLog.EndOffset, noPublishes, loop.Now));
        hasFetched = true; // counted and reported to the leader after this turn's commands
        environment.Metrics.Replicated(incoming.Described.SizeBytes);
        Log.SegmentAdopted(environment.Logger, loop.Partition, from, partitionLog.EndOffset, incoming.Described.SizeBytes);
        return null;
    }
}
