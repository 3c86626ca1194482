using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Purging;
using GoQueue.Broker.Transactions.Operations;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;

namespace GoQueue.Broker.Positions;

/// <summary>
/// Makes stored offsets look like cursors to the native group operations. Queries and resets use the stored offset and write nothing to
/// the partition. Before a lease or a native commit, the leader moves the stored offset into the cursor.
/// </summary>
/// <param name="catchUp">A quorum read, or null if the caller tolerates offsets that are slightly stale.</param>
internal sealed class StoredOffsetRoutes(
    IPartitionRoutes routes,
    IMetadataLog metadata,
    OffsetLog log,
    Func<CancellationToken, ValueTask<Error?>>? catchUp
) : IPartitionRoutes
{
    public IPartitionRequests Local => routes.Local;

    public ValueTask<OperationReply> OperateAsync(
        TopicPartition partition,
        PartitionOperation operation,
        CancellationToken cancellationToken
    )
    {
        PartitionOperation inner = operation.Kind == OperationKind.Enlist ? Enlistment.Read(operation)?.Operation ?? operation : operation;
        MetadataImage image = metadata.Image;
        return
            UsesCursor(inner.Kind)
            && image.TryGetGroup(GroupQuery.GroupOf(inner.Body.Span), out GroupImage? group)
            && group.Type == GroupType.Exclusive
            && (group.Protocol is not null || image.Offsets.Contains(group.Id))
            ? OperateAsync(group.Id, partition, operation, cancellationToken)
            : routes.OperateAsync(partition, operation, cancellationToken);
    }

    public bool LeadsHere(TopicPartition partition) => routes.LeadsHere(partition);

    public LeaderHint? LeaderOf(TopicPartition partition) => routes.LeaderOf(partition);

    public ValueTask<PublishReceipt> PublishAsync(PublishRequest request) => routes.PublishAsync(request);

    public ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken cancellationToken) =>
        routes.FetchAsync(request, cancellationToken);

    public ValueTask<Result<PartitionOffsets>> OffsetsAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        routes.OffsetsAsync(partition, cancellationToken);

    public ValueTask<Result<Offset>> LogStartAsync(TopicPartition partition, CancellationToken cancellationToken) =>
        routes.LogStartAsync(partition, cancellationToken);

    public ValueTask<Result<Offset>> OffsetForTimeAsync(TopicPartition partition, UnixMillis time, CancellationToken cancellationToken) =>
        routes.OffsetForTimeAsync(partition, time, cancellationToken);

    /// <summary>The body of each of these operations starts with the group id.</summary>
    private static bool UsesCursor(OperationKind kind) =>
        kind
            is OperationKind.LeaseMessages
                or OperationKind.CommitPosition
                or OperationKind.ForgetGroup
                or OperationKind.DescribePosition
                or OperationKind.DescribeMessages
                or OperationKind.CountUnsettled
                or OperationKind.Purge;

    private async ValueTask<OperationReply> OperateAsync(
        GroupId group,
        TopicPartition partition,
        PartitionOperation operation,
        CancellationToken cancellationToken
    )
    {
        // A lease needs no quorum read: an image with the member's assignment also has the previous owner's commits.
        if (catchUp is not null && operation.Kind != OperationKind.LeaseMessages && await catchUp(cancellationToken) is { } unavailable)
        {
            return OperationReply.Refused(unavailable);
        }

        OffsetRegistry offsets = metadata.Image.Offsets;
        (StoredOffset? stored, bool isPending) = (offsets.Find(group, partition), offsets.IsPending(group, partition));
        switch (operation.Kind)
        {
            case OperationKind.CommitPosition when PositionOperation.Read(operation.Body.Span) is { IsReset: true } reset:
                OffsetChange change = new(OffsetChangeKind.Reset, group, [new StoredOffset(partition, reset.Next)]);
                return new OperationReply(await log.ApplyAsync(change), default, []);
            case OperationKind.DescribePosition:
                return await DescribeAsync(
                    partition,
                    stored is null ? operation : StoredOffsetTable.Describe(stored.Offset),
                    isPending,
                    cancellationToken
                );
            case OperationKind.DescribeMessages when stored is not null && GroupMessagesQuery.Read(operation.Body.Span) is { } query:
                return GroupMessagesQuery.Reply(new GroupMessages(Offset.Max(stored.Offset, Offset.None), query.UpTo, [], [], []));
            case OperationKind.DescribeMessages:
            case OperationKind.Purge when PurgeOperation.Read(operation.Body.Span) is { IsDryRun: true }:
            case OperationKind.CountUnsettled when stored is null:
                break;
            case OperationKind.CountUnsettled when UnsettledQuery.Read(operation.Body.Span) is { } query:
                return await CountAsync(stored, query.Before, cancellationToken);
            case var _ when stored is not null || isPending:
                using (
                    OperationReply adopted = await routes.OperateAsync(
                        partition,
                        StoredOffsetTable.Adopt(group) with
                        {
                            Timeout = operation.Timeout,
                        },
                        cancellationToken
                    )
                )
                {
                    if (adopted.Error.Code != ErrorCode.None)
                    {
                        return OperationReply.Refused(adopted.Error);
                    }
                }

                break;
        }

        return await routes.OperateAsync(partition, operation, cancellationToken);
    }

    private async ValueTask<OperationReply> DescribeAsync(
        TopicPartition partition,
        PartitionOperation query,
        bool isPending,
        CancellationToken cancellationToken
    )
    {
        using OperationReply reply = await routes.OperateAsync(partition, query, cancellationToken);
        return isPending && PositionReply.Read(reply.Body.Span) is { } position
            ? (position with { IsUndecided = true }).ToReply()
            : new OperationReply(reply.Error, reply.Body, []);
    }

    /// <summary>Counts the messages from a stored offset up to a limit. The default group id has settled no message.</summary>
    private async ValueTask<OperationReply> CountAsync(StoredOffset stored, Offset before, CancellationToken cancellationToken)
    {
        if (stored.Offset >= before)
        {
            return UnsettledQuery.Reply(0);
        }

        // In this order, retention between the two queries cannot make the result too low.
        using OperationReply all = await CountBelowAsync(before);
        using OperationReply settled = await CountBelowAsync(Offset.Max(stored.Offset, Offset.Zero));
        Error error = all.Error.Code != ErrorCode.None ? all.Error : settled.Error;
        return error.Code != ErrorCode.None
            ? OperationReply.Refused(error)
            : UnsettledQuery.Reply(UnsettledQuery.ReadReply(all.Body.Span) - UnsettledQuery.ReadReply(settled.Body.Span));

        ValueTask<OperationReply> CountBelowAsync(Offset end) =>
            routes.OperateAsync(stored.Partition, new UnsettledQuery(default, end).ToOperation(), cancellationToken);
    }
}
