using GoQueue.Broker.Delivery.Backlogs;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Delivery.Settling;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>Offset commits and position queries.</summary>
internal sealed partial class GroupDelivery
{
    private static readonly TimeSpan CommitWait = TimeSpan.FromSeconds(1);

    private readonly List<Task> commits = []; // in flight; guarded by gate
    private readonly UnchangedCommits unchanged = new();

    /// <summary>
    /// Commits or resets the offset; returns None on success. Discard this object after a reset and reload it from the partition state.
    /// </summary>
    /// <param name="transaction">Null applies the commit immediately.</param>
    public async ValueTask<Error> CommitAsync(PositionOperation operation, ProducerIdentity? transaction)
    {
        if (operation.IsReset)
        {
            await settlements.CloseAsync();

            // Fence the previous owner so that none of its commits follows the reset.
            return await TakeEpochAsync(operation.Epoch) is { Code: not (ErrorCode.None or ErrorCode.FencedMember) } unproved
                ? unproved
                : await StoreAsync(operation, transaction);
        }

        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
        {
            if (operation.Epoch < leases.Epoch)
            {
                return Fenced(operation.Epoch);
            }

            commits.Add(done.Task);
        }

        try
        {
            return await StoreAsync(operation, transaction);
        }
        finally
        {
            lock (gate)
            {
                commits.Remove(done.Task);
            }

            done.SetResult();
        }
    }

    private async ValueTask<Error> StoreAsync(PositionOperation operation, ProducerIdentity? transaction)
    {
        if (operation.Next > partition.HighWatermark)
        {
            // A new leader's high watermark may be below what the consumer has read (R8), as may a stale leader's. Reject permanently only
            // against a confirmed end offset.
            Result<PartitionOffsets> range = await partition.OffsetsAsync(CancellationToken.None);
            if (!range.TryGet(out PartitionOffsets offsets, out Error unsure))
            {
                return unsure;
            }

            if (operation.Next > offsets.HighWatermark)
            {
                return BeyondEnd(partition.Partition.Partition, offsets.HighWatermark, operation.Next);
            }
        }

        if (transaction is { } known)
        {
            return await EnlistAsync(
                known,
                [],
                CursorRecords.Committed(group, operation.Next, operation.Epoch, isReset: false, Wall),
                operation
            );
        }

        PublishReceipt committed = await unchanged.IsStoredAsync(partition, leadership, operation)
            ? default
            : await partition.AppendStateAsync(
                CursorRecords.Committed(group, operation.Next, operation.Epoch, operation.IsReset, Wall),
                leadership
            );
        if (committed.IsOk && !operation.IsReset)
        {
            lock (gate)
            {
                tracer.Acked(leases.SettleBelow(operation.Next));
                lanes?.PassTo(operation.Next);
            }
        }

        return committed.Error;
    }

    public static Error BeyondEnd(PartitionIndex partition, Offset end, Offset position) =>
        new(ErrorCode.OffsetOutOfRange, $"offset {position} is beyond the end of partition {partition}, which is {end}");

    public async ValueTask<OperationReply> DescribeAsync(CancellationToken cancellationToken)
    {
        Offset end = partition.StableEnd; // RC5
        Offset start = partition.LogStart;
        Offset notALetter;
        lock (gate)
        {
            notALetter = deadLetterBackoff.Message;
        }

        Result<(GroupPosition Position, Offset End, bool IsDone, bool IsUndecided)> seen = await partition.InspectAsync(state =>
            (
                GroupPosition.Of(state, group, start, end),
                state.Cursors.EndOfMessages(end),
                notALetter < start || !state.Cursors.TryGet(group, out GroupCursor? cursor) || cursor.IsSettled(notALetter),
                state.Transactions.Of(group).Any()
            )
        );
        if (!seen.TryGet(out (GroupPosition Position, Offset End, bool IsDone, bool IsUndecided) found, out Error failed))
        {
            return OperationReply.Refused(failed);
        }

        GroupPosition position = found.Position;

        // Partition state includes uncommitted records. Wait for replication so that a reported offset cannot regress.
        Offset folded = partition.LogEnd;
        if (partition.HighWatermark < folded)
        {
            await partition.WaitForCommitAsync(new Offset(folded.Value - 1), CommitWait, cancellationToken);
        }

        if (partition.HighWatermark < folded)
        {
            return OperationReply.Refused(
                ErrorCode.OffsetNotAvailable,
                $"the latest group offsets in partition {partition.Partition.Partition} are not replicated yet"
            );
        }

        UnixMillis oldest =
            position.Lag > 0
                ? await GroupInspection.TimeOfAsync(partition, Offset.Max(position.Start, start), cancellationToken)
                : UnixMillis.None;
        return new PositionReply(position.Start, start, Offset.Max(position.Start, found.End), position.Lag, oldest, InFlight)
        {
            DeadLetterError = found.IsDone ? string.Empty : CheckDeadLetterBackoff(),
            IsUndecided = found.IsUndecided,
        }.ToReply();
    }

    private string CheckDeadLetterBackoff()
    {
        lock (gate)
        {
            return deadLetterBackoff.LastError.ToString();
        }
    }
}
