using System.Buffers;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>The messages of a partition that a group has not processed and will never receive.</summary>
/// <param name="Expired">Unsettled messages whose TTL has expired.</param>
/// <param name="Lost">Unsettled messages that retention has deleted.</param>
/// <param name="OldestAt">If some messages have expired, the timestamp of the first unsettled message that has not; otherwise None.</param>
internal readonly record struct Backlog(long Expired, long Lost, UnixMillis OldestAt)
{
    /// <summary>Queries the partition leader. Returns zeros if the leader is unavailable or runs an older release.</summary>
    /// <param name="from">Earlier messages are not counted as expired.</param>
    public static async Task<Backlog> QueryAsync(
        IPartitionRoutes routes,
        TopicPartition partition,
        GroupId group,
        Offset from,
        CancellationToken cancellationToken
    )
    {
        PartitionOperation query = new UnsettledQuery(group, from).ToOperation() with { Kind = OperationKind.DescribeBacklog };
        using OperationReply reply = await routes.OperateAsync(partition, query, cancellationToken);
        FieldReader fields = new(reply.Body.Span);
        Backlog backlog = new(fields.ReadNumber(), fields.ReadNumber(), new UnixMillis(fields.ReadInt64()));
        return fields.IsAtEnd ? backlog : default;
    }

    /// <summary>Converts a number of unsettled messages to consumer lag.</summary>
    public static async ValueTask<long> WithoutExpiredAsync(
        IPartitionRoutes routes,
        TopicPartition partition,
        GroupId group,
        long unsettled,
        CancellationToken cancellationToken
    ) => unsettled == 0 ? 0 : Math.Max(0, unsettled - (await QueryAsync(routes, partition, group, Offset.Zero, cancellationToken)).Expired);

    public OperationReply ToReply()
    {
        ArrayBufferWriter<byte> to = new(24);
        to.WriteInt64(Expired);
        to.WriteInt64(Lost);
        to.WriteInt64(OldestAt.Value);
        return OperationReply.Of(to.WrittenMemory);
    }
}
