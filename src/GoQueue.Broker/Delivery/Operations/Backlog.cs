using System.Buffers;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>The messages of a partition that a group has not processed and will never receive.</summary>
/// <param name="Expired">Unsettled messages whose TTL has expired.</param>
/// <param name="Lost">Unsettled messages that retention has deleted.</param>
/// <param name="OldestAt">If some messages have expired, the timestamp of the first unsettled message that has not; otherwise None.</param>
internal readonly record struct Backlog(long Expired, long Lost, UnixMillis OldestAt)
{
    /// <summary>The lag of a group with a filter; otherwise null. <see cref="OldestAt"/> then refers to the first match.</summary>
    public long? Matching { get; init; }

    /// <summary>Whether <see cref="Matching"/> includes messages that have not been evaluated yet.</summary>
    public bool IsEstimate { get; init; }

    public DeliveryLimit Limit { get; init; }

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
        if (!fields.IsAtEnd)
        {
            backlog = backlog with
            {
                Matching = fields.ReadInt64() is >= 0 and long matching ? matching : null,
                IsEstimate = fields.ReadBoolean(),
                Limit = (DeliveryLimit)fields.ReadByte(),
            };
        }

        return fields.IsAtEnd ? backlog : default;
    }

    public OperationReply ToReply()
    {
        ArrayBufferWriter<byte> to = new(24);
        to.WriteInt64(Expired);
        to.WriteInt64(Lost);
        to.WriteInt64(OldestAt.Value);
        if (Matching is not null || Limit != DeliveryLimit.None) // possible only at format level 2
        {
            to.WriteInt64(Matching ?? -1);
            to.WriteBoolean(IsEstimate);
            to.WriteByte((byte)Limit);
        }

        return OperationReply.Of(to.WrittenMemory);
    }
}
