using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Operations;

/// <summary>Asks the leader of a partition how large its log is.</summary>
public static class PartitionSize
{
    /// <summary>Bytes on the disk of the leader. Errors: those of <see cref="IPartitionRequests.OperateAsync"/>.</summary>
    public static async ValueTask<Result<long>> SizeAsync(
        this IPartitionRequests partitions,
        TopicPartition partition,
        CancellationToken cancellationToken
    )
    {
        using OperationReply reply = await partitions.OperateAsync(
            partition,
            new PartitionOperation(OperationKind.MeasureLog, default) { IsIdempotent = true },
            cancellationToken
        );
        return reply.Error.Code != ErrorCode.None ? reply.Error : new FieldReader(reply.Body.Span).ReadInt64();
    }

    internal static OperationReply Reply(long bytes)
    {
        ArrayBufferWriter<byte> to = new(sizeof(long));
        to.WriteInt64(bytes);
        return OperationReply.Of(to.WrittenMemory);
    }
}
