using System.Buffers;
using System.Text;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Server.Protocols.Grpc.Wire;
using Grpc.Core;

namespace GoQueue.Server.Api.Publishing.Grpc;

/// <summary>Writes a <c>goqueue.v1.PublishResponse</c> straight into the response.</summary>
internal static class PublishResponseWriter
{
    /// <summary>Returns the error if all messages failed with the same code, which fails the whole call. Otherwise returns null.</summary>
    public static Error? CommonError(UnaryPublish publish)
    {
        Error first = ResultOf(publish, publish.Messages[0]).Error;
        if (first.Code == ErrorCode.None)
        {
            return null;
        }

        foreach (ref readonly PublishedMessage message in publish.Messages)
        {
            if (ResultOf(publish, message).Error.Code != first.Code)
            {
                return null;
            }
        }

        return first;
    }

    /// <summary>Returns the error of the first message that has failed, or None.</summary>
    public static ErrorCode FirstError(UnaryPublish publish)
    {
        foreach (ref readonly PublishedMessage message in publish.Messages)
        {
            if (ResultOf(publish, message).Error.Code is not ErrorCode.None and var code)
            {
                return code;
            }
        }

        return ErrorCode.None;
    }

    public static void Write(UnaryPublish publish, SerializationContext response)
    {
        int results = 0;
        foreach (ref readonly PublishedMessage message in publish.Messages)
        {
            results += WireSize.Bytes(SizeOf(ResultOf(publish, message)));
        }

        (int replicas, bool isFlushed) = WeakestOf(publish);
        int size = results + WireDurability.FieldSize(publish.Acks, replicas, isFlushed);
        response.SetPayloadLength(size);
        IBufferWriter<byte> output = response.GetBufferWriter();
        WireWriter writer = new(output.GetSpan(size));
        foreach (ref readonly PublishedMessage message in publish.Messages)
        {
            Write(ref writer, ResultOf(publish, message));
        }

        WireDurability.Write(ref writer, 2, publish.Acks, replicas, isFlushed);
        Invariant.Check(writer.Written == size, "a response has the size computed for it", size, writer.Written);
        output.Advance(size);
        response.Complete();
    }

    private static Result ResultOf(UnaryPublish publish, in PublishedMessage message)
    {
        if (message.Rejection.Code != ErrorCode.None)
        {
            return new Result(message.Partition, Offset.None.Value, 0, message.Rejection, IsRepeat: false);
        }

        ref readonly PublishReceipt receipt = ref publish.Batches[message.Batch].Receipt;
        StoredMessage stored = receipt.Find(message.Delta);
        bool isDatedByOthers = stored.IsDuplicate || publish.UsesAppendTime;
        return new Result(
            stored.MovedTo?.Value ?? message.Partition,
            receipt.IsOk ? stored.Offset.Value : Offset.None.Value,
            !receipt.IsOk ? 0
                : isDatedByOthers && !stored.Timestamp.IsNone ? stored.Timestamp.Value
                : message.TimestampMillis,
            receipt.Error.WithoutPaths(),
            stored.IsDuplicate
        );
    }

    private static int SizeOf(in Result result)
    {
        int detail = Encoding.UTF8.GetByteCount(result.Error.Detail ?? string.Empty);
        return WireSize.Int64(result.Partition)
            + WireSize.Int64(result.Offset)
            + WireSize.Int64(result.TimestampMillis)
            + WireSize.Int64((int)result.Error.Code)
            + (detail == 0 ? 0 : WireSize.Bytes(detail))
            + WireSize.Int64(result.IsRepeat ? 1 : 0);
    }

    private static void Write(ref WireWriter writer, in Result result)
    {
        writer.BytesPrefix(1, SizeOf(result));
        writer.Int64(1, result.Partition);
        writer.Int64(2, result.Offset);
        writer.Int64(3, result.TimestampMillis);
        writer.Int64(4, (int)result.Error.Code);
        string detail = result.Error.Detail ?? string.Empty;
        writer.Text(5, detail, Encoding.UTF8.GetByteCount(detail));
        writer.Int64(6, result.IsRepeat ? 1 : 0);
    }

    /// <summary>Returns the lowest durability among the batches, which the response reports.</summary>
    private static (int Replicas, bool IsFlushed) WeakestOf(UnaryPublish publish)
    {
        int replicas = int.MaxValue;
        bool isFlushed = true;
        foreach (ref readonly PublishedBatch batch in publish.Batches)
        {
            if (batch.Receipt.IsOk)
            {
                replicas = Math.Min(replicas, batch.Receipt.Replicas);
                isFlushed &= batch.Receipt.Flushed;
            }
        }

        return replicas == int.MaxValue ? (0, false) : (replicas, isFlushed);
    }

    private readonly record struct Result(int Partition, long Offset, long TimestampMillis, Error Error, bool IsRepeat);
}
