using GoQueue.Core;
using GoQueue.Partitions;
using GoQueue.Partitions.Schedule;
using GoQueue.Replication;
using GoQueue.Storage.Pending;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Access to scheduled messages, and the write that makes them visible.</summary>
internal sealed partial class PartitionLoop
{
    /// <summary>The number of pending delayed messages. Thread-safe; may be slightly stale.</summary>
    public long ScheduledCount => fold.State.Schedule.Count;

    /// <summary>The files holding delayed messages that are not in memory. Thread-safe.</summary>
    public PendingFiles ScheduleFiles => PendingFilesOf(SchedulePart.SectionNumber)!;

    /// <summary>Returns the pending files of a state part, or null if it uses none. Thread-safe.</summary>
    public PendingFiles? PendingFilesOf(short part) => fold.Files.Of(part);

    /// <summary>
    /// Makes messages visible and removes them from the schedule, atomically per batch. Fails if any entry up to the last message has
    /// changed since the schedule was read. Takes ownership of the batches. Errors: NotLeader, PreconditionFailed (reread the schedule),
    /// NotEnoughReplicas, DiskFull, StorageFailure.
    /// </summary>
    /// <returns>The log end offset after the write.</returns>
    public async Task<Result<Offset>> DeliverAsync(IReadOnlyList<SharedBuffer> batches, PendingKey last, LeaderEpoch decidedIn)
    {
        Result<Offset> outcome = new Error(ErrorCode.StorageFailure, $"partition {Partition} has stopped");
        bool isTaken = false;
        await inbox.PostAsync(() =>
        {
            if (CheckDeliverable(last, decidedIn, batches.Sum(static batch => batch.Length)) is { Code: not ErrorCode.None } error)
            {
                outcome = error;
                return;
            }

            isTaken = true;
            CommitInternalBatches(batches);
            outcome =
                fold.State.Schedule.Delivered >= last
                    ? partitionLog.EndOffset
                    : new Error(ErrorCode.DiskFull, $"not enough disk space for partition {Partition}");
        });
        foreach (SharedBuffer batch in isTaken ? [] : batches)
        {
            batch.Release();
        }

        return outcome;
    }

    private Error CheckDeliverable(PendingKey last, LeaderEpoch decidedIn, long bytes) =>
        HasEnded ? new Error(ErrorCode.StorageFailure, $"partition {Partition} has stopped")
        : Status.LeadingEpoch != decidedIn
            ? new Error(ErrorCode.NotLeader, $"this node is no longer the leader of partition {Partition} in epoch {decidedIn}")
        : Synchronized.CheckEnoughReplicas(Now) is { } tooFew ? new Error(ErrorCode.NotEnoughReplicas, tooFew)
        : fold.State.Transactions.FirstHeld <= last || fold.State.Schedule.LowestChange <= last
            ? new Error(ErrorCode.PreconditionFailed, $"the delayed messages of partition {Partition} have changed")
        : disk.Admit(bytes, Synchronized) ?? default;
}
