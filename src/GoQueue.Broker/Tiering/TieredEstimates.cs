using System.Buffers;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Tiering;

/// <summary>
/// Estimates times and offsets of evicted messages from the footers of their ranges, so that statistics download no messages.
/// </summary>
public static class TieredEstimates
{
    /// <summary>Returns null if the message is on the leader's disk, or if there is no estimate.</summary>
    public static async ValueTask<UnixMillis?> EstimateTimeAsync(
        this IPartitionRequests partitions,
        TopicPartition partition,
        Offset offset,
        CancellationToken cancellationToken
    ) => await QueryAsync(partitions, partition, isTime: false, offset.Value, cancellationToken) is { } time ? new UnixMillis(time) : null;

    /// <summary>Returns about the first offset with a timestamp at or after the time; null if no evicted message has one.</summary>
    public static async ValueTask<Offset?> EstimateOffsetAsync(
        this IPartitionRequests partitions,
        TopicPartition partition,
        UnixMillis time,
        CancellationToken cancellationToken
    ) => await QueryAsync(partitions, partition, isTime: true, time.Value, cancellationToken) is { } offset ? new Offset(offset) : null;

    internal static async ValueTask<OperationReply> HandleAsync(OperationCall call, BrokerEnvironment environment)
    {
        PartitionLoop loop = call.Partition;
        if (ReadQuery(call.Body) is not var (isTime, value))
        {
            return OperationReply.Refused(new Error(ErrorCode.MalformedRequest, "the request for an estimate is malformed"));
        }

        long estimate = -1;
        if (isTime && environment.Tiering is { } storage)
        {
            RangeReader reader = new(storage.Cache, loop.Partition, loop.Tier.Manifest) { Estimates = true };
            Result<Offset> found = await reader.OffsetForTimeAsync(new UnixMillis(value), loop.LogStart, loop.FirstKept);
            estimate = found.IsOk && !found.Value.IsNone ? found.Value.Value : -1;
        }
        else if (!isTime && loop.Tiered.IsRemote(new Offset(value)))
        {
            UnixMillis found = await loop.Tiered.EstimateTimeAsync(new Offset(value));
            estimate = found.IsNone ? -1 : found.Value;
        }

        return MessageDeletion.Reply(new Offset(estimate));
    }

    internal static (bool IsTime, long Value)? ReadQuery(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        (bool, long) query = (from.ReadBoolean(), from.ReadNumber());
        return from.IsAtEnd ? query : null;
    }

    private static async ValueTask<long?> QueryAsync(
        IPartitionRequests partitions,
        TopicPartition partition,
        bool isTime,
        long value,
        CancellationToken cancellationToken
    )
    {
        ArrayBufferWriter<byte> body = new();
        body.WriteBoolean(isTime);
        body.WriteInt64(value);
        PartitionOperation operation = new(OperationKind.EstimateTiered, body.WrittenMemory) { IsIdempotent = true };
        using OperationReply reply = await partitions.OperateAsync(partition, operation, cancellationToken);
        return reply.Error.Code == ErrorCode.None && MessageDeletion.ReadOffset(reply.Body.Span) is { Value: >= 0 } found
            ? found.Value
            : null;
    }
}
