using System.Buffers;
using GoQueue.Broker.Controller;
using GoQueue.Broker.Cursors;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;

namespace GoQueue.Broker.Positions;

/// <summary>Handles the operations on stored offsets that need the partition's leader.</summary>
internal sealed class StoredOffsetTable(BrokerEnvironment environment, IMetadataLog metadata, OffsetLog log, OperationTable operations)
{
    private readonly StripedLocks adoptions = new();

    /// <summary>Builds the query for the lag of an offset. The response is a <see cref="PositionReply"/>.</summary>
    public static PartitionOperation Describe(Offset offset)
    {
        ArrayBufferWriter<byte> to = new(sizeof(long));
        to.WriteInt64(offset.Value);
        return new PartitionOperation(OperationKind.DescribeOffset, to.WrittenMemory) { IsIdempotent = true };
    }

    /// <summary>Builds the request that moves a group's stored offset into its cursor.</summary>
    public static PartitionOperation Adopt(GroupId group) => GroupQuery.Describe(group) with { Kind = OperationKind.AdoptOffset };

    public void AddOperations()
    {
        operations.Add(OperationKind.DescribeOffset, static call =>
            call.Body.Length == sizeof(long)
                ? DescribeAsync(call.Partition, new Offset(new FieldReader(call.Body).ReadInt64()), call.Cancellation)
                : call.RejectAsync()
        );
        StateRecordSkip.AddOperation(operations);
        operations.Add(OperationKind.AdoptOffset, call =>
            GroupQuery.Read(call.Body) is { } group ? AdoptAsync(call, group) : call.RejectAsync()
        );
    }

    /// <summary>The native interfaces know no offset beyond the end, so such an offset is reported as the end.</summary>
    private static async ValueTask<OperationReply> DescribeAsync(
        PartitionLoop partition,
        Offset offset,
        CancellationToken cancellationToken
    )
    {
        if (!(await partition.OffsetsAsync(cancellationToken)).TryGet(out PartitionOffsets range, out Error error))
        {
            return OperationReply.Refused(error);
        }

        Offset committed = offset.IsNone ? Offset.None : Offset.Min(offset, range.HighWatermark);
        Offset first = Offset.Max(committed, range.LogStart);
        Result<(long Lag, Offset End)> counted = await partition.InspectAsync(state =>
            (GroupBacklog.OfAll(state).Count(first, range.LastStable), state.Cursors.EndOfMessages(range.LastStable))
        );
        if (!counted.TryGet(out (long Lag, Offset End) found, out error))
        {
            return OperationReply.Refused(error);
        }

        UnixMillis oldest = found.Lag > 0 ? await partition.TimeOfAsync(first, cancellationToken) : UnixMillis.None;
        return new PositionReply(committed, range.LogStart, Offset.Max(first, found.End), found.Lag, oldest, 0).ToReply();
    }

    /// <summary>
    /// Resets the cursor to the stored offset, then deletes the stored offset. A native consumer proceeds only after both steps. The lock
    /// and the quorum read ensure that a duplicate request finds nothing to adopt, and so cannot rewind that consumer.
    /// </summary>
    private async ValueTask<OperationReply> AdoptAsync(OperationCall call, GroupId id)
    {
        TopicPartition partition = call.Partition.Partition;
        using IDisposable entered = await adoptions.EnterAsync([(uint)(id.Value.GetHashCode() ^ partition.Partition.Value)]);
        LeaderEpoch leadership = call.Partition.LeadingEpoch;
        Result<PartitionOffsets> range = await environment.CatchUpAsync(call.Cancellation) is { } unavailable
            ? unavailable
            : await call.Partition.OffsetsAsync(call.Cancellation);
        if (!range.IsOk)
        {
            return OperationReply.Refused(range.Error);
        }

        MetadataImage image = metadata.Image;
        if (image.Offsets.IsPending(id, partition) || call.Partition.LeadingEpoch != leadership)
        {
            return Changing(partition);
        }

        if (image.Offsets.Find(id, partition) is not { } stored || !image.TryGetGroup(id, out GroupImage? group))
        {
            return OperationReply.Of(default);
        }

        int epoch = group.OwnerOf(partition) is { IsUnassigned: false } owner ? owner.Epoch : group.Epoch;
        PartitionOperation reset = stored.Offset.IsNone
            ? GroupQuery.Forget(id)
            : new PositionOperation(id, epoch, Offset.Min(stored.Offset, range.Value.HighWatermark), IsReset: true).ToOperation();
        using OperationReply written = await operations.HandleAsync(call with { Operation = reset });
        Error error =
            written.Error.Code != ErrorCode.None
                ? written.Error
                : await log.ApplyAsync(new OffsetChange(OffsetChangeKind.Delete, id, [stored]) { SeenSequence = stored.Sequence });
        return error.Code != ErrorCode.None ? OperationReply.Refused(error)
            : metadata.Image.Offsets.Find(id, partition) is null ? OperationReply.Of(default)
            : Changing(partition);
    }

    private static OperationReply Changing(TopicPartition partition) =>
        OperationReply.Refused(
            ErrorCode.OffsetNotAvailable,
            $"the committed offset in partition {partition.Partition} is being changed; retry"
        );
}
