using GoQueue.Core;
using GoQueue.Partitions;
using GoQueue.Partitions.Schedule;
using GoQueue.Replication;
using GoQueue.Storage.Pending;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Delayed messages: what is scheduled, and the turn that makes some of it visible.</summary>
internal sealed partial class PartitionLoop
{
    /// <summary>Messages that wait for their time. Any thread; may be a moment old.</summary>
    public long ScheduledCount => fold.State.Schedule.Count;

    /// <summary>Those of them that are not in memory. Any thread.</summary>
    public PendingFiles ScheduleFiles => PendingFilesOf(SchedulePart.SectionNumber)!;

    /// <summary>What a part of the fold keeps in files; null for one that has none. Any thread.</summary>
    public PendingFiles? PendingFilesOf(short part) => fold.Files.Of(part);

    /// <summary>
    /// Makes messages visible and takes them off the schedule. Both in one write of each batch, and only if nothing up to the last of them has changed since the schedule was watched. Takes over the
    /// batches. Codes: NotLeader, PreconditionFailed (look again), NotEnoughReplicas, DiskFull, StorageFailure.
    /// </summary>
    /// <returns>Where the log ends then.</returns>
    public async Task<Result<Offset>> DeliverAsync(IReadOnlyList<SharedBuffer> batches, PendingKey last, LeaderEpoch decidedIn)
    {
        Result<Offset> outcome = new Error(ErrorCode.StorageFailure, $"partition {Partition} has stopped");
        bool isTaken = false;
        await door.PostAsync(() =>
        {
            if (WhyNotDelivered(last, decidedIn) is { Code: not ErrorCode.None } refused)
            {
                outcome = refused;
                return;
            }

            isTaken = true;
            CommitApart(batches);
            outcome = fold.State.Schedule.Delivered >= last ? partitionLog.EndOffset : new Error(ErrorCode.DiskFull, $"not enough disk space for partition {Partition}");
        });
        foreach (SharedBuffer batch in isTaken ? [] : batches)
        {
            batch.Release();
        }

        return outcome;
    }

    private Error WhyNotDelivered(PendingKey last, LeaderEpoch decidedIn) =>
        HasEnded ? new Error(ErrorCode.StorageFailure, $"partition {Partition} has stopped")
        : Status.LeadingEpoch != decidedIn ? new Error(ErrorCode.NotLeader,
            $"this node is no longer the leader of partition {Partition} in epoch {decidedIn}")
        : Cell.WhyTooFewReplicas(Now) is { } tooFew ? new Error(ErrorCode.NotEnoughReplicas, tooFew)
        : fold.State.Transactions.FirstHeld <= last || fold.State.Schedule.LowestChange <= last ? new Error(ErrorCode.PreconditionFailed,
            $"the delayed messages of partition {Partition} have changed")
        : default;
}
