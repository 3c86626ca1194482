using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Operations;

/// <summary>Asks the leader of a partition to let it begin later: what is before that is gone for everybody, and its room comes back.</summary>
public static class MessageDeletion
{
    /// <summary>What a caller waits for: replicas that do not answer leave the in-sync set after ten seconds.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    /// <summary>Deletes everything before an offset. Messages that wait for their time, and positions of groups, stay.</summary>
    /// <param name="before">Not beyond the high watermark; none for everything that is committed.</param>
    /// <returns>
    /// Where the partition begins now, at or behind the offset. Codes: OffsetOutOfRange, PreconditionFailed (a compacted topic), Timeout (it will begin there, but not all replicas in sync have said so yet),
    /// and those of <see cref="IPartitionRequests.OperateAsync"/>.
    /// </returns>
    public static async ValueTask<Result<Offset>> DeleteMessagesAsync(this IPartitionRequests partitions, TopicPartition partition, Offset before, CancellationToken cancellationToken)
    {
        ArrayBufferWriter<byte> body = new(sizeof(long));
        body.WriteInt64(before.Value);
        PartitionOperation operation = new(OperationKind.DeleteMessages, body.WrittenMemory) { IsRepeatable = !before.IsNone, MaxWait = Patience };
        using OperationReply reply = await partitions.OperateAsync(partition, operation, cancellationToken);
        return reply.Error.Code != ErrorCode.None ? reply.Error
            : ReadOffset(reply.Body.Span) is { } start ? start
            : new Error(ErrorCode.MalformedRequest, "the leader's response with the log start offset is malformed");
    }

    /// <summary>Why a partition cannot begin at an offset; null when it can. Codes: PreconditionFailed, OffsetOutOfRange.</summary>
    /// <param name="end">Its high watermark.</param>
    public static Error? WhyNot(CleanupPolicy policy, PartitionIndex partition, Offset before, Offset end) =>
        policy == CleanupPolicy.Compact ? new Error(ErrorCode.PreconditionFailed,
            "a compacted topic retains the latest message of each key: to delete a key, publish a tombstone (the key without a value)")
        : before > end ? new Error(ErrorCode.OffsetOutOfRange,
            $"partition {partition} ends at offset {end}; cannot delete up to offset {before}, which is beyond the end")
        : null;

    /// <summary>Of the question, and of the answer.</summary>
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
