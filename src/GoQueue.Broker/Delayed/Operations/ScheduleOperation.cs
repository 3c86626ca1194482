using System.Buffers;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delayed.Operations;

/// <summary>Encodes the request and response for publishing delayed messages to one partition.</summary>
internal static class ScheduleOperation
{
    private const int MessageHead = 8 + 4 + 4 + 8;
    private const int RepeatBytes = 4 + 8 + 8;
    private const int Misplaced = -1; // sentinel in the replica count field

    /// <param name="knownPartitions">
    /// Partition count the sender used to route the keys; 0 targets this partition regardless of the keys.
    /// </param>
    /// <param name="producer">The publisher's name in UTF-8; empty if unknown.</param>
    /// <param name="to">An empty buffer that receives the body.</param>
    public static PartitionOperation Write(
        PooledBytes to,
        IReadOnlyList<DelayedMessage> messages,
        int knownPartitions = 0,
        ReadOnlySpan<byte> producer = default
    )
    {
        to.GetSpan((3 * sizeof(int)) + producer.Length + messages.Sum(static message => MessageHead + message.Batch.Length));
        to.WriteInt32(messages.Count);
        foreach (DelayedMessage message in messages)
        {
            to.WriteInt64(message.DeliverAt.Value);
            to.WriteBlob(message.Batch.Span);
            to.WriteUInt32(message.Id.High);
            to.WriteInt64(message.Id.Low);
        }

        if (knownPartitions > 0 || !producer.IsEmpty)
        {
            to.WriteInt32(knownPartitions);
        }

        if (!producer.IsEmpty)
        {
            to.WriteBlob(producer);
        }

        return new PartitionOperation(OperationKind.ScheduleMessages, to.Memory);
    }

    /// <summary>Parses the request. The returned batches are slices of the body.</summary>
    public static DelayedMessage[]? Read(ReadOnlyMemory<byte> body, out int knownPartitions, out byte[] producer)
    {
        FieldReader from = new(body.Span);
        DelayedMessage[] messages = new DelayedMessage[from.ReadCount(MessageHead, int.MaxValue)];
        for (int i = 0; i < messages.Length; i++)
        {
            UnixMillis deliverAt = new(from.ReadNumber());
            ReadOnlySpan<byte> batch = from.ReadBlob(int.MaxValue);
            messages[i] = new DelayedMessage(deliverAt, body.Span.Overlaps(batch, out int at) ? body.Slice(at, batch.Length) : default)
            {
                Id = new IdHash(from.ReadUInt32(), from.ReadInt64()),
            };
        }

        bool hasMore = !from.IsAtEnd;
        knownPartitions = hasMore ? from.ReadInt32() : 0;
        bool hasProducer = !from.IsAtEnd;
        producer = hasProducer ? from.ReadBlob(ProducerHeader.MaxBytes).ToArray() : [];
        // optional fields must be omitted when empty
        bool isNeeded = hasProducer ? knownPartitions >= 0 && producer.Length > 0 : (knownPartitions > 0) == hasMore;
        return from.IsAtEnd && messages.Length > 0 && isNeeded ? messages : null;
    }

    /// <param name="receipt">A success, or a rejection because the keys belong to another partition.</param>
    public static OperationReply Reply(in PublishReceipt receipt)
    {
        ArrayBufferWriter<byte> to = new(32);
        to.WriteInt64(Math.Max(0, receipt.BaseOffset.Value));
        to.WriteInt64(Math.Max(0, receipt.Timestamp.Value));
        to.WriteInt32(receipt.IsOk ? receipt.Replicas : Misplaced);
        to.WriteBoolean(receipt.Flushed);
        to.WriteInt32(receipt.Duplicates?.Length ?? 0);
        foreach (DeduplicatedMessage repeat in receipt.Duplicates ?? [])
        {
            to.WriteInt32(repeat.PackedIndex);
            to.WriteInt64(repeat.Offset.Value);
            to.WriteInt64(repeat.Timestamp.Value);
        }

        return OperationReply.Of(to.WrittenMemory);
    }

    public static PublishReceipt? ReadReply(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        PublishReceipt receipt = new(
            default,
            new Offset(from.ReadNumber()),
            new UnixMillis(from.ReadNumber()),
            from.ReadInt32(),
            from.ReadBoolean()
        );
        DeduplicatedMessage[] repeats = new DeduplicatedMessage[from.ReadCount(RepeatBytes, int.MaxValue)];
        for (int i = 0; i < repeats.Length; i++)
        {
            repeats[i] = DeduplicatedMessage.Unpack(from.ReadInt32(), new Offset(from.ReadNumber()), new UnixMillis(from.ReadInt64()));
        }

        receipt =
            receipt.Replicas == Misplaced
                ? PublishReceipt.Refused(ErrorCode.PreconditionFailed, "the keys of these messages moved to newly added partitions")
                : receipt;
        return from.IsAtEnd ? receipt with { Duplicates = repeats.Length > 0 ? repeats : null } : null;
    }
}
