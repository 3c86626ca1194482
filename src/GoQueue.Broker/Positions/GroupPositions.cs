using GoQueue.Broker.Cursors;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Policies;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;

namespace GoQueue.Broker.Positions;

/// <summary>
/// Reads and changes a group's position, which is either its cursor in the partition or an offset that a Kafka client has stored in the
/// metadata log. Queries and resets use the stored offset and write nothing to the partition. Before any other change, the leader moves the
/// stored offset into the cursor.
/// </summary>
/// <param name="catchUp">A quorum read, or null if the caller tolerates offsets that are slightly stale.</param>
internal sealed class GroupPositions(
    IPartitionRoutes routes,
    IMetadataLog metadata,
    OffsetLog log,
    Func<CancellationToken, ValueTask<Error?>>? catchUp
)
{
    private static readonly TimeSpan TransactionWait = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Makes one quorum read for many queries. If it fails, each query makes its own and reports the error.</summary>
    public async ValueTask<GroupPositions> CatchUpAsync(GroupId group, CancellationToken cancellationToken) =>
        catchUp is not null && MayHaveStoredOffsets(group) && await catchUp(cancellationToken) is null
            ? new GroupPositions(routes, metadata, log, null)
            : this;

    public async ValueTask<Result<PositionReply>> DescribeAsync(
        GroupId group,
        TopicPartition partition,
        CancellationToken cancellationToken
    )
    {
        Result<Stored> found = await FindAsync(group, partition, cancellationToken);
        if (!found.TryGet(out Stored stored, out Error error))
        {
            return error;
        }

        PartitionOperation query = stored.Offset is { } offset ? StoredOffsetTable.Describe(offset) : GroupQuery.Describe(group);
        using OperationReply reply = await routes.OperateAsync(partition, query, cancellationToken);
        return reply.Error.Code != ErrorCode.None ? reply.Error
            : PositionReply.Read(reply.Body.Span) is { } position ? position with { IsUndecided = position.IsUndecided || stored.IsPending }
            : Unexpected(partition, "group offsets");
    }

    /// <summary>Waits until no open transaction can change the positions. Errors: PreconditionFailed if one stays open.</summary>
    public async ValueTask<Error> AwaitTransactionsAsync(
        GroupImage group,
        IEnumerable<TopicPartition> partitions,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        long started = time.GetTimestamp();
        foreach (TopicPartition partition in partitions)
        {
            Result<PositionReply> now = await DescribeAsync(group.Id, partition, cancellationToken);
            while (now is { IsOk: true, Value.IsUndecided: true } && time.GetElapsedTime(started) < TransactionWait)
            {
                await Task.Delay(RecheckInterval, time, cancellationToken);
                now = await DescribeAsync(group.Id, partition, cancellationToken);
            }

            if (!now.IsOk || now.Value.IsUndecided)
            {
                return !now.IsOk
                    ? now.Error
                    : new Error(
                        ErrorCode.PreconditionFailed,
                        $"group {group.Name} has an open transaction in partition {partition.Partition}: no offsets were changed; "
                            + "retry after the transaction ends, or abort it"
                    );
            }
        }

        return default;
    }

    public async ValueTask<Result<GroupMessages>> DescribeMessagesAsync(
        TopicPartition partition,
        GroupMessagesQuery query,
        CancellationToken cancellationToken
    )
    {
        Result<Stored> found = await FindAsync(query.Group, partition, cancellationToken);
        if (!found.TryGet(out Stored stored, out Error error))
        {
            return error;
        }

        if (stored.Offset is { } offset)
        {
            return new GroupMessages(Offset.Max(offset, Offset.None), query.UpTo, [], [], []);
        }

        using OperationReply reply = await routes.OperateAsync(partition, query.ToOperation(), cancellationToken);
        return reply.Error.Code != ErrorCode.None ? reply.Error
            : GroupMessagesQuery.ReadReply(reply.Body.Span) is { } messages ? messages
            : Unexpected(partition, "messages");
    }

    /// <summary>Counts the unsettled messages below an offset. The default group id has settled no message.</summary>
    public async ValueTask<Result<long>> CountUnsettledAsync(
        GroupId group,
        TopicPartition partition,
        Offset before,
        CancellationToken cancellationToken
    )
    {
        Result<Stored> found = await FindAsync(group, partition, cancellationToken);
        if (!found.TryGet(out Stored stored, out Error error))
        {
            return error;
        }

        if (stored.Offset is not { } offset)
        {
            return await CountAsync(group, before);
        }

        if (offset >= before)
        {
            return 0L;
        }

        // In this order, retention between the two queries cannot make the result too low.
        Result<long> all = await CountAsync(default, before);
        Result<long> settled = await CountAsync(default, Offset.Max(offset, Offset.Zero));
        return !all.IsOk ? all
            : !settled.IsOk ? settled
            : all.Value - settled.Value;

        async ValueTask<Result<long>> CountAsync(GroupId reader, Offset end)
        {
            using OperationReply reply = await routes.OperateAsync(
                partition,
                new UnsettledQuery(reader, end).ToOperation(),
                cancellationToken
            );
            return reply.Error.Code != ErrorCode.None ? reply.Error : UnsettledQuery.ReadReply(reply.Body.Span);
        }
    }

    /// <param name="to">None removes the group's position.</param>
    public async ValueTask<Error> ResetAsync(
        GroupId group,
        int epoch,
        TopicPartition partition,
        Offset to,
        CancellationToken cancellationToken
    )
    {
        if (!to.IsNone && MayHaveStoredOffsets(group))
        {
            Result<Stored> found = await FindAsync(group, partition, cancellationToken);
            return found.IsOk
                ? await log.ApplyAsync(new OffsetChange(OffsetChangeKind.Reset, group, [new StoredOffset(partition, to)]))
                : found.Error;
        }

        PartitionOperation reset = to.IsNone
            ? GroupQuery.Forget(group)
            : new PositionOperation(group, epoch, to, IsReset: true).ToOperation();
        using OperationReply reply = await ChangeCursorAsync(group, partition, reset, cancellationToken);
        return reply.Error;
    }

    /// <summary>Sends an operation that changes the cursor, such as a commit or a purge.</summary>
    public async ValueTask<OperationReply> ChangeCursorAsync(
        GroupId group,
        TopicPartition partition,
        PartitionOperation operation,
        CancellationToken cancellationToken
    )
    {
        Result<Stored> found = await FindAsync(group, partition, cancellationToken);
        Error error = found.IsOk ? await AdoptAsync(group, partition, operation.Timeout, cancellationToken) : found.Error;
        return error.Code == ErrorCode.None
            ? await routes.OperateAsync(partition, operation, cancellationToken)
            : OperationReply.Refused(error);
    }

    /// <summary>
    /// Moves a stored offset into the cursor. Call before a lease, which needs no quorum read: an image with the member's assignment also
    /// has the previous owner's commits.
    /// </summary>
    public async ValueTask<Error> AdoptAsync(
        GroupId group,
        TopicPartition partition,
        TimeSpan? timeout,
        CancellationToken cancellationToken
    )
    {
        if (!MayHaveStoredOffsets(group) || Find(group, partition) == default)
        {
            return default;
        }

        using OperationReply adopted = await routes.OperateAsync(
            partition,
            StoredOffsetTable.Adopt(group) with
            {
                Timeout = timeout,
            },
            cancellationToken
        );
        return adopted.Error;
    }

    private static Error Unexpected(TopicPartition partition, string subject) =>
        new(ErrorCode.Internal, $"the leader of {partition} returned an unexpected response to a request for {subject}");

    private bool MayHaveStoredOffsets(GroupId id) =>
        metadata.Image is var image
        && image.TryGetGroup(id, out GroupImage? group)
        && group.Type == GroupType.Exclusive
        && DeliveryPolicy.IsKafkaConsumer(image, group);

    private async ValueTask<Result<Stored>> FindAsync(GroupId group, TopicPartition partition, CancellationToken cancellationToken)
    {
        if (!MayHaveStoredOffsets(group))
        {
            return default(Stored);
        }

        return catchUp is not null && await catchUp(cancellationToken) is { } unavailable ? unavailable : Find(group, partition);
    }

    private Stored Find(GroupId group, TopicPartition partition)
    {
        OffsetRegistry offsets = metadata.Image.Offsets;
        return new Stored(offsets.Find(group, partition)?.Offset, offsets.IsPending(group, partition));
    }

    /// <param name="Offset">Null if the cursor holds the position.</param>
    /// <param name="IsPending">Whether an open transaction will store an offset.</param>
    private readonly record struct Stored(Offset? Offset, bool IsPending);
}
