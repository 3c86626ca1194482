using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Core;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Settling;

/// <summary>Commits and resets a group's offset, and fences the previous owner of an exclusive group's partition.</summary>
internal sealed class OffsetCommitter(DeliveryState state, MessageEnder ender)
{
    private readonly MessageTransitions transitions = state.Transitions;
    private readonly GroupLeases leases = state.Leases;
    private readonly GroupView partition = state.Partition;
    private readonly UnchangedCommits unchanged = new();

    public static Error BeyondEnd(PartitionIndex partition, Offset end, Offset position) =>
        new(ErrorCode.OffsetOutOfRange, $"offset {position} is beyond the end of partition {partition}, which is {end}");

    /// <summary>
    /// Commits or resets the offset; returns None on success. Discard the delivery after a reset and reload it from the partition state.
    /// </summary>
    /// <param name="transaction">Null applies the commit immediately.</param>
    public async ValueTask<Error> CommitAsync(PositionOperation operation, ProducerIdentity? transaction)
    {
        if (operation.IsReset)
        {
            await state.Settlements.CloseAsync();

            // Fence the previous owner so that none of its commits follows the reset.
            if (await TakeEpochAsync(operation.Epoch) is { Code: not (ErrorCode.None or ErrorCode.FencedMember) } unproved)
            {
                return unproved;
            }
        }

        if (transitions.BeginCommit(operation) is not { } commit)
        {
            return Fenced(operation.Epoch);
        }

        try
        {
            return await StoreAsync(commit, operation, transaction);
        }
        finally
        {
            if (commit.Transactions.Length == 0)
            {
                transitions.End(commit);
            }
        }
    }

    /// <summary>A newer assignment takes the partition over; an older one is fenced (G6).</summary>
    public async ValueTask<Error> TakeEpochAsync(int epoch)
    {
        if (epoch <= leases.Epoch)
        {
            return epoch == leases.Epoch ? default : Fenced(epoch);
        }

        // Commit the epoch before delivering under it, so that every leader rejects offset commits from older epochs.
        PublishReceipt opened = await partition.AppendStateAsync(
            CursorRecords.Opened(state.Group, partition.LogStart, epoch, state.Wall),
            state.Leadership
        );
        if (!opened.IsOk)
        {
            return opened.Error;
        }

        transitions.Reassign(epoch);
        await transitions.WhenStored(static one => one.Position is { IsReset: false }); // they determine the new owner's start offset
        return default;
    }

    private async ValueTask<Error> StoreAsync(PendingChange commit, PositionOperation operation, ProducerIdentity? transaction)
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
            transitions.Enlist(commit, known);
            return await ender.EnlistAsync(
                commit,
                CursorRecords.Committed(state.Group, operation.Next, operation.Epoch, isReset: false, state.Wall)
            );
        }

        PublishReceipt committed = await unchanged.IsStoredAsync(partition, state.Leadership, operation)
            ? default
            : await partition.AppendStateAsync(
                CursorRecords.Committed(state.Group, operation.Next, operation.Epoch, operation.IsReset, state.Wall),
                state.Leadership
            );
        if (committed.IsOk && !operation.IsReset)
        {
            transitions.Committed(operation.Next);
        }

        return committed.Error;
    }

    private Error Fenced(int epoch) =>
        new(
            ErrorCode.FencedMember,
            $"partition {partition.Partition} was reassigned in epoch {leases.Epoch}; the caller's assignment is from epoch {epoch}"
        );
}
