using System.Buffers.Binary;
using System.Text;

namespace GoQueue.Core.Records;

/// <summary>
/// A batch of redriven messages that only one consumer group receives. It is uncompressed, and each record has attribute bit 0 and a
/// header with the group's name. The header alone has no effect, because applications copy headers into the messages that they publish.
/// </summary>
public static class TargetedBatch
{
    /// <summary>The header that holds the name of the group, without a tenant prefix.</summary>
    public const string GroupHeader = "goqueue-redrive-group";

    internal const byte TargetedBit = 1;

    /// <summary>Returns the group of a valid batch, or null if the batch is for all groups. An ordinary batch is not decoded.</summary>
    public static string? GroupOf(ReadOnlySpan<byte> batch)
    {
        if (
            new RecordBatchHeader(batch) is not { Compression: CompressionCodec.None, RecordCount: > 0 }
            || !Varint.TryRead(batch[RecordBatchLayout.HeaderSize..], out int _, out int lengthBytes)
            || (batch[RecordBatchLayout.HeaderSize + lengthBytes] & TargetedBit) == 0
        )
        {
            return null;
        }

        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        foreach (Record record in reader)
        {
            return record.Headers.TryGetLast("goqueue-redrive-group"u8, out RecordHeaderView group)
                ? Encoding.UTF8.GetString(group.Value)
                : null;
        }

        return null;
    }

    /// <summary>Marks a valid, uncompressed batch whose records all have the same <see cref="GroupHeader"/>, and updates its CRC.</summary>
    public static void Mark(Span<byte> batch)
    {
        Invariant.Check(new RecordBatchHeader(batch).Compression == CompressionCodec.None, "a targeted batch is not compressed");
        Span<byte> records = batch[RecordBatchLayout.HeaderSize..];
        while (Varint.TryRead(records, out int length, out int lengthBytes))
        {
            records[lengthBytes] |= TargetedBit;
            records = records[(lengthBytes + length)..];
        }

        BinaryPrimitives.WriteUInt32BigEndian(batch[RecordBatchLayout.Crc..], Crc32C.Compute(RecordBatchHeader.CrcCovered(batch)));
    }
}
