using GoQueue.Broker.Replication.Following;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Events;
using GoQueue.Replication;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// The follower role on the partition loop: appends, applies and flushes fetched data, or truncates the log (E4, E8). Also serves snapshots
/// to rebuilding followers.
/// </summary>
internal sealed partial class PartitionLoop
{
    private bool hasFetched; // this turn appended replicated data

    private void ApplyFetched(in PartitionFetchResponse response, FetchedRun? run)
    {
        try
        {
            if (HasEnded)
            {
                return;
            }

            ApplyEffects(Synchronized.HandleFetchResponse(response, run is not null, partitionLog.StartOffset, out FollowerStep step));
            Follow(step, run);
        }
        finally
        {
            run?.Dispose();
        }
    }

    private void Follow(in FollowerStep step, FetchedRun? run)
    {
        switch (step.Move)
        {
            case FollowerMove.Append when run is not null:
                AppendFetched(run);
                break;
            case FollowerMove.Truncate:
                TruncateOrRetry(step);
                break;
            case FollowerMove.Retry:
                replication.RetryLater(this);
                break;
            case FollowerMove.CatchUp:
                replication.CatchUp(this);
                break;
            case FollowerMove.Ship:
                replication.Ship(this);
                break;
        }
    }

    private void AppendFetched(FetchedRun run)
    {
        if (run.First < partitionLog.EndOffset)
        {
            Log.UnfitData(log, Partition, run.First, partitionLog.EndOffset);
            replication.RetryLater(this);
            return;
        }

        UnixMillis now = UnixMillis.From(time);
        Offset before = partitionLog.EndOffset;
        try
        {
            partitionLog.PieceBytes = writing?.RecordWrite(options.Tenant) ?? int.MaxValue;
            disk.AdmitReplicated(run.Slice.Length);
            partitionLog.AppendReplicated(run.Slice, now);
            disk.Written();
        }
        catch (DiskFullException full)
        {
            disk.WriteFailed(full);
            replication.RetryLater(this);
        }

        fold.Fetched(run.Slice.Span, before, run.Ids);
        ApplyEffects(Synchronized.Appended(partitionLog.EndOffset, ordered, Now));
        hasFetched |= partitionLog.EndOffset > before;
        metrics.Replicated(run.Slice.Length);
    }

    /// <summary>
    /// Flushes this turn's replicated data with one fsync, persists any due promised start, and reports the new position to the leader.
    /// </summary>
    private void FlushFetched()
    {
        if (HasEnded)
        {
            return;
        }

        bool hasNews = hasFetched;
        if (hasFetched)
        {
            hasFetched = false;
            BecomeDurable();
            fold.TakeIncoming(Status.HighWatermark);
            ScheduleBackgroundWork();
        }

        hasNews |= KeepPromise();
        if (hasNews)
        {
            replication.Positioned(this);
        }
    }

    /// <summary>See <see cref="PartitionFold.ForFollower"/>. Errors: NotLeader, OffsetNotAvailable, StorageFailure.</summary>
    public async Task<Result<LeaderSnapshot>> StateForFollowerAsync(LeaderEpoch epoch, Offset wanted)
    {
        Result<LeaderSnapshot> response = new Error(ErrorCode.StorageFailure, $"partition {Partition} failed");
        await inbox.PostAsync(() =>
        {
            if (HasEnded || Status.LeadingEpoch != epoch)
            {
                response = new Error(ErrorCode.NotLeader, $"this node is not the leader of partition {Partition} in epoch {epoch}");
                return;
            }

            response = fold.ForFollower(wanted, Status.HighWatermark);
            ScheduleBackgroundWork(); // a large snapshot may be waiting to be written
        });
        return response;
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
            replication.Positioned(this);
        }
        catch (DiskFullException full)
        {
            disk.WriteFailed(full);
            replication.RetryLater(this);
        }
    }

    /// <summary>Truncates the log, leader epochs, snapshots and state together (E8).</summary>
    private void Truncate(in FollowerStep step)
    {
        Offset before = partitionLog.EndOffset;
        LeaderEpoch lastEpoch = partitionLog.Epochs.EpochAt(new Offset(before.Value - 1));
        if (step.IsBelowHighWatermark)
        {
            partitionLog.KeepCopy(step.TruncateTo);
        }

        Synchronized.BeginTruncation();
        try
        {
            partitionLog.TruncateTo(Offset.Max(step.TruncateTo, partitionLog.StartOffset));
        }
        catch
        {
            Synchronized.EndTruncation(null);
            throw;
        }

        if (step.IsBelowHighWatermark)
        {
            metrics.TruncatedBelowHighWatermark();
            Log.TruncatedBelowHighWatermark(log, Partition, step.TruncateTo, Status.HighWatermark);
        }

        fold.Restore();
        Synchronized.EndTruncation(partitionLog.EndOffset);
        Log.Truncated(log, Partition, before, partitionLog.EndOffset);
        if (partitionLog.EndOffset < before)
        {
            replication.ReportTruncation(this, new OffsetRange(partitionLog.EndOffset, before), lastEpoch);
        }
    }
}
