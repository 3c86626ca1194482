using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Operations;

/// <summary>Advances a partition's log start offset, which deletes earlier messages for all consumers and frees disk space.</summary>
public static class MessageDeletion
{
    /// <summary>The operation timeout. Longer than the ten seconds after which an unresponsive replica leaves the ISR.</summary>
    private static readonly TimeSpan OperationTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Deletes all messages before an offset. Pending delayed messages and group offsets are kept.</summary>
    /// <param name="before">At most the high watermark. None deletes all committed messages.</param>
    /// <returns>
    /// The new log start offset, at or after the requested one. Errors: OffsetOutOfRange, PreconditionFailed (compacted topic), Timeout
    /// (the deletion will take effect, but not all in-sync replicas have confirmed it), and those of
    /// <see cref="IPartitionRequests.OperateAsync"/>.
    /// </returns>
    public static async ValueTask<Result<Offset>> DeleteMessagesAsync(
        this IPartitionRequests partitions,
        TopicPartition partition,
        Offset before,
        CancellationToken cancellationToken
    )
    {
        ArrayBufferWriter<byte> body = new(sizeof(long));
        body.WriteInt64(before.Value);
        PartitionOperation operation = new(OperationKind.DeleteMessages, body.WrittenMemory)
        {
            IsIdempotent = !before.IsNone,
            IsAdministrative = true,
            MaxWait = OperationTimeout,
        };
        using OperationReply reply = await partitions.OperateAsync(partition, operation, cancellationToken);
        return reply.Error.Code != ErrorCode.None ? reply.Error
            : ReadOffset(reply.Body.Span) is { } start ? start
            : new Error(ErrorCode.MalformedRequest, "the leader's response with the log start offset is malformed");
    }

    /// <summary>Validates a new log start offset. Returns null, PreconditionFailed or OffsetOutOfRange.</summary>
    /// <param name="end">The partition's high watermark.</param>
    public static Error? Check(CleanupPolicy policy, PartitionIndex partition, Offset before, Offset end) =>
        policy == CleanupPolicy.Compact
            ? new Error(
                ErrorCode.PreconditionFailed,
                "a compacted topic retains the latest message of each key: to delete a key, publish a tombstone (the key without a value)"
            )
        : before > end
            ? new Error(
                ErrorCode.OffsetOutOfRange,
                $"partition {partition} ends at offset {end}; cannot delete up to offset {before}, which is beyond the end"
            )
        : null;

    /// <summary>Parses the offset in a request or response.</summary>
    internal static Offset? ReadOffset(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        Offset offset = new(from.ReadInt64());
        return from.IsAtEnd && offset.Value >= -1 ? offset : null;
    }

    internal static OperationReply Reply(Offset start)
    {
        ArrayBufferWriter<byte> to = new(sizeof(long));
        to.WriteInt64(start.Value);
        return OperationReply.Of(to.WrittenMemory);
    }
}
