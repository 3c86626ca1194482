using System.Buffers;
using GoQueue.Broker.Cursors;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Policies;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Broker.Replication;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Purging;

/// <summary>
/// Purges the partitions that this node leads (ADR 0058). Delayed messages go first, so that a message that becomes due meanwhile is below
/// the offset that the groups then commit.
/// </summary>
internal sealed class PurgeTable(DeliveryTable deliveries, DelayedPurges delayed, IMetadataLog metadata, TimeProvider time)
{
    private const int MaxReassignments = 5;

    private static readonly TimeSpan TransactionWait = TimeSpan.FromSeconds(5);

    public void AddOperations(OperationTable operations) =>
        operations.Add(OperationKind.Purge, call =>
            PurgeOperation.Read(call.Body) is { } purge ? PurgeAsync(call, purge) : call.RejectAsync()
        );

    private async ValueTask<OperationReply> PurgeAsync(OperationCall call, PurgeOperation purge)
    {
        PartitionLoop partition = call.Partition;
        LeaderEpoch leadership = partition.LeadingEpoch;
        if (
            !(await FindEndAsync(partition, leadership, purge)).TryGet(out Offset before, out Error error)
            || !(await delayed.PurgeAsync(partition, leadership, purge with { Before = before })).TryGet(out long pending, out error)
            || !(purge.IsDryRun ? before : await FindEndAsync(partition, leadership, purge)).TryGet(out before, out error)
            || !(await partition.InspectAsync(state => Count(partition, state, purge.Group, before))).TryGet(out long messages, out error)
        )
        {
            return OperationReply.Refused(error);
        }

        if (!purge.IsDryRun)
        {
            error = purge.Group == default ? await DeleteAsync(call, before) : await SkipAsync(partition, purge.Group, before);
            if (
                error.Code == ErrorCode.None
                && purge.FreesSpace
                && DeliveryPolicy.QueueOwning(metadata.Image, partition.Partition.Topic)?.Id == purge.Group
            )
            {
                await partition.Deletions.DeleteSettledAsync();
            }
        }

        return error.Code == ErrorCode.None ? PurgeOperation.Reply(before, messages, pending) : OperationReply.Refused(error);
    }

    private long Count(PartitionLoop partition, PartitionState state, GroupId group, Offset end) =>
        new GroupBacklog(state, metadata.Image.Offsets.CursorOf(group, partition.Partition, state)).Count(partition.LogStart, end);

    /// <summary>Returns the offset to purge up to, once no transaction below it is open.</summary>
    private async ValueTask<Result<Offset>> FindEndAsync(PartitionLoop partition, LeaderEpoch leadership, PurgeOperation purge)
    {
        if (await partition.ConfirmStateAsync(leadership) is { Code: not ErrorCode.None } unsure)
        {
            return unsure;
        }

        Offset before = purge.Before.IsNone ? partition.HighWatermark : purge.Before;
        CleanupPolicy policy = purge.Group == default ? partition.Topic.CleanupPolicy : CleanupPolicy.Delete;
        if (MessageDeletion.Check(policy, partition.Partition.Partition, before, partition.HighWatermark) is { } invalid)
        {
            return invalid;
        }

        long started = time.GetTimestamp();
        while (
            partition.StableEnd < before
            && partition.LeadingEpoch == leadership
            && TransactionWait - time.GetElapsedTime(started) is { TotalMilliseconds: >= 1 } left
        )
        {
            await partition.Reader.WaitForMessagesAsync(new Offset(before.Value - 1), left, CancellationToken.None);
        }

        return partition.LeadingEpoch != leadership ? LeadershipProofs.NotProved(partition.Partition, leadership)
            : partition.StableEnd >= before ? before
            : new Error(
                ErrorCode.PreconditionFailed,
                $"partition {partition.Partition.Partition} has an open transaction; retry after it ends, or abort it"
            );
    }

    /// <summary>Commits an offset on behalf of a group, which also ends its leases below that offset.</summary>
    private async Task<Error> SkipAsync(PartitionLoop partition, GroupId group, Offset before)
    {
        for (int reassignments = 0; ; reassignments++)
        {
            Result<int> epoch = await partition.InspectAsync(state =>
                state.Cursors.TryGet(group, out GroupCursor? cursor) ? cursor.Epoch : 0
            );
            if (!epoch.IsOk)
            {
                return epoch.Error;
            }

            using OperationReply reply = await deliveries.CommitAsync(
                partition,
                new PositionOperation(group, epoch.Value, before, IsReset: false) { IsPurge = true },
                null
            );
            if (reply.Error.Code != ErrorCode.FencedMember || reassignments == MaxReassignments)
            {
                return reply.Error;
            }
        }
    }

    private async Task<Error> DeleteAsync(OperationCall call, Offset before)
    {
        Result<GroupId[]> groups = await call.Partition.InspectAsync(static state =>
            state.Cursors.All.Select(static one => one.Key).Order().ToArray()
        );
        if (!groups.IsOk)
        {
            return groups.Error;
        }

        Error[] errors = new Error[groups.Value.Length];
        await TaskWaiting.AllAsync(groups.Value.Select(async (group, i) => errors[i] = await SkipAsync(call.Partition, group, before)));
        if (Array.Find(errors, static error => error.Code != ErrorCode.None) is { Code: not ErrorCode.None } failed)
        {
            return failed;
        }

        ArrayBufferWriter<byte> offset = new(sizeof(long));
        offset.WriteInt64(before.Value);
        using OperationReply reply = await call.Partition.Deletions.DeleteMessagesAsync(
            offset.WrittenMemory,
            call.Operation.MaxWait,
            call.Cancellation
        );
        return reply.Error;
    }
}
