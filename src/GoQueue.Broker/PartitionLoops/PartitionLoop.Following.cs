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

    private void ApplyFetched(in FetchAnswer answer, FetchedRun? run)
    {
        try
        {
            if (HasEnded)
            {
                return;
            }

            CarryOut(Cell.Answered(answer, run is not null, partitionLog.StartOffset, out FollowerStep step));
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
                TruncateIfThereIsRoom(step);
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
            partitionLog.PieceBytes = writing?.Note(options.Tenant) ?? int.MaxValue;
            partitionLog.AppendReplicated(run.Slice, now);
            HasRoom();
        }
        catch (DiskFullException full)
        {
            HasNoRoom(full);
            replication.RetryLater(this);
        }

        fold.Fetched(run.Slice.Span, before, run.Ids);
        CarryOut(Cell.Appended(partitionLog.EndOffset, ordered, Now));
        hasFetched |= partitionLog.EndOffset > before;
        metrics.Replicated(run.Slice.Length);
    }

    /// <summary>Logs a full disk once per occurrence, so that retries do not fill the remaining space with log lines.</summary>
    private void HasNoRoom(DiskFullException full)
    {
        if (!diskWasFull)
        {
            diskWasFull = true;
            Log.DiskFull(log, full, Partition);
        }
    }

    private void HasRoom()
    {
        if (diskWasFull)
        {
            diskWasFull = false;
            Log.RoomAgain(log, Partition);
        }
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
            ScheduleWorkBeside();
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
        Result<LeaderSnapshot> answer = new Error(ErrorCode.StorageFailure, $"partition {Partition} failed");
        await door.PostAsync(() =>
        {
            if (HasEnded || Status.LeadingEpoch != epoch)
            {
                answer = new Error(ErrorCode.NotLeader, $"this node is not the leader of partition {Partition} in epoch {epoch}");
                return;
            }

            answer = fold.ForFollower(wanted, Status.HighWatermark);
            ScheduleWorkBeside(); // a large snapshot may be waiting to be written
        });
        return answer;
    }

    /// <summary>
    /// Truncates the log, which first writes an intent record. If the disk is full, leaves the log unchanged and fetches again later.
    /// </summary>
    private void TruncateIfThereIsRoom(in FollowerStep step)
    {
        try
        {
            Truncate(step);
            HasRoom();
            replication.Positioned(this);
        }
        catch (DiskFullException full)
        {
            HasNoRoom(full);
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

        Cell.BeginCut();
        try
        {
            partitionLog.TruncateTo(Offset.Max(step.TruncateTo, partitionLog.StartOffset));
        }
        catch
        {
            Cell.EndCut(null);
            throw;
        }

        if (step.IsBelowHighWatermark)
        {
            metrics.TruncatedBelowHighWatermark();
            Log.TruncatedBelowHighWatermark(log, Partition, step.TruncateTo, Status.HighWatermark);
        }

        fold.Restore();
        Cell.EndCut(partitionLog.EndOffset);
        Log.Truncated(log, Partition, before, partitionLog.EndOffset);
        if (partitionLog.EndOffset < before)
        {
            replication.Cut(this, new OffsetRange(partitionLog.EndOffset, before), lastEpoch);
        }
    }
}
