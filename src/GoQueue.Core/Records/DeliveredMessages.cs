using System.Buffers.Binary;

namespace GoQueue.Core.Records;

/// <summary>
/// A batch in which the leader delivers delayed messages that are due. Its header identifies the last of them, so that a single write both
/// makes them visible and removes them from the pending set (docs/internals/formats/record-batch.md). The batch is marked by a reserved
/// producer id that belongs to no producer and that clients must not send.
/// </summary>
public static class DeliveredMessages
{
    /// <summary>The latest allowed due time in milliseconds. It is small enough that adding to it cannot overflow.</summary>
    public const long LatestDue = long.MaxValue / 4;

    /// <summary>The producer id that encodes offset 0. Higher offsets count down from it; -1 means no producer.</summary>
    private const long FirstProducerId = -2;

    /// <summary>Marks a batch that has no producer id as a delivery batch.</summary>
    /// <param name="now">The timestamp of every message in the batch.</param>
    /// <param name="last">The due time in milliseconds and the offset of the last message, in delivery order.</param>
    public static void Mark(Span<byte> batch, UnixMillis now, PendingKey last)
    {
        short attributes = (short)(new RecordBatchHeader(batch).Attributes | RecordBatchLayout.LogAppendTimeBit);
        BinaryPrimitives.WriteInt16BigEndian(batch[RecordBatchLayout.Attributes..], attributes);
        BinaryPrimitives.WriteInt64BigEndian(batch[RecordBatchLayout.BaseTimestamp..], last.First);
        BinaryPrimitives.WriteInt64BigEndian(batch[RecordBatchLayout.MaxTimestamp..], now.Value);
        BinaryPrimitives.WriteInt64BigEndian(batch[RecordBatchLayout.ProducerId..], FirstProducerId - last.Second);
        BinaryPrimitives.WriteUInt32BigEndian(batch[RecordBatchLayout.Crc..], Crc32C.Compute(RecordBatchHeader.CrcCovered(batch)));
    }

    /// <summary>Reads the key of the last delivered message. Returns false for any other kind of batch.</summary>
    public static bool TryRead(in RecordBatchHeader header, out PendingKey last)
    {
        long producer = header.ProducerId.Value;
        last = new PendingKey(header.BaseTimestamp.Value, FirstProducerId - producer);
        return producer is <= FirstProducerId and > -LatestDue && !header.IsControl && last.First is >= 0 and <= LatestDue;
    }
}
