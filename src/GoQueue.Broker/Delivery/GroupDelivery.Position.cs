using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery;

/// <summary>Offset commits and position queries.</summary>
internal sealed partial class GroupDelivery
{
    private static readonly TimeSpan CommitWait = TimeSpan.FromSeconds(1);

    private readonly List<Task> commits = []; // in flight; guarded by gate

    /// <summary>
    /// Commits or resets the offset; returns None on success. Discard this object after a reset and reload it from the partition state.
    /// </summary>
    /// <param name="transaction">Null applies the commit immediately.</param>
    public async ValueTask<Error> CommitAsync(PositionOrder order, ProducerIdentity? transaction)
    {
        if (order.IsReset)
        {
            // Fence the previous owner so that none of its commits follows the reset.
            return await TakeEpochAsync(order.Epoch) is { Code: not (ErrorCode.None or ErrorCode.FencedMember) } unproved ? unproved : await StoreAsync(order, transaction);
        }

        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
        {
            if (order.Epoch < leases.Epoch)
            {
                return Fenced(order.Epoch);
            }

            commits.Add(done.Task);
        }

        try
        {
            return await StoreAsync(order, transaction);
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

    private async ValueTask<Error> StoreAsync(PositionOrder order, ProducerIdentity? transaction)
    {
        if (order.Next > partition.HighWatermark)
        {
            // A new leader's high watermark may be below what the consumer has read (R8), as may a stale leader's. Reject permanently only
            // against a confirmed end offset.
            Result<PartitionOffsets> range = await partition.OffsetsAsync(CancellationToken.None);
            if (!range.TryGet(out PartitionOffsets offsets, out Error unsure))
            {
                return unsure;
            }

            if (order.Next > offsets.HighWatermark)
            {
                return BeyondEnd(partition.Partition.Partition, offsets.HighWatermark, order.Next);
            }
        }

        if (transaction is { } known)
        {
            return await EnlistAsync(known, [], CursorRecords.Committed(group, order.Next, order.Epoch, isReset: false, Wall), order);
        }

        PublishReceipt committed = await partition.AppendStateAsync(CursorRecords.Committed(group, order.Next, order.Epoch, order.IsReset, Wall), leadership);
        if (committed.IsOk && !order.IsReset)
        {
            lock (gate)
            {
                TraceAcks(leases.SettleBelow(order.Next));
                lanes?.PassTo(order.Next);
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
            notALetter = refusedLetters.Message;
        }

        Result<(GroupPosition Position, Offset End, bool IsDone, bool IsUndecided)> seen = await partition.InspectAsync(state => (
            GroupPosition.Of(state, group, start, end),
            state.Cursors.EndOfMessages(end),
            notALetter < start || !state.Cursors.TryGet(group, out GroupCursor? cursor) || cursor.IsSettled(notALetter),
            state.Transactions.Of(group).Any()));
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
            return OperationReply.Refused(ErrorCode.OffsetNotAvailable,
                $"the latest group offsets in partition {partition.Partition.Partition} are not replicated yet");
        }

        UnixMillis oldest = position.Lag > 0 ? await TimeOfAsync(partition, Offset.Max(position.Start, start), cancellationToken) : UnixMillis.None;
        return new PositionReply(position.Start, start, Offset.Max(position.Start, found.End), position.Lag, oldest, InFlight)
        {
            LettersRefused = found.IsDone ? string.Empty : WhyNoLetters(),
            IsUndecided = found.IsUndecided,
        }.ToReply();
    }

    private string WhyNoLetters()
    {
        lock (gate)
        {
            return refusedLetters.Why.ToString();
        }
    }

    /// <summary>Returns the timestamp of the first message at or after the offset, or None.</summary>
    public static async ValueTask<UnixMillis> TimeOfAsync(ILeaderPartition partition, Offset offset, CancellationToken cancellationToken)
    {
        for (int reads = 0; reads < MaxReads; reads++)
        {
            using FetchResult read = await partition.FetchAsync(new FetchRequest(partition.Partition, offset, 1, TimeSpan.Zero), cancellationToken);
            if (!read.IsOk || read.Slices.Count == 0)
            {
                return UnixMillis.None;
            }

            RecordBatchHeader header = new(read.Slices[0].Span);
            if (!header.IsControl && header.RecordCount > 0)
            {
                return header.BaseTimestamp;
            }

            offset = read.NextOffset;
        }

        return UnixMillis.None;
    }
}
