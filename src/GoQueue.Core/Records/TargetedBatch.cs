using System.Buffers;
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

    /// <summary>Returns a copy of a targeted batch for another group. Offsets, timestamps and producer fields stay.</summary>
    public static byte[] Retarget(ReadOnlySpan<byte> batch, string group)
    {
        byte[] name = Encoding.UTF8.GetBytes(group);
        ArrayBufferWriter<byte> to = new(batch.Length);
        to.Write(batch[..RecordBatchLayout.HeaderSize]);
        using RecordBatchReader reader = RecordBatchReader.OpenStored(batch);
        foreach (Record record in reader)
        {
            if (
                !record.Headers.TryGetLast("goqueue-redrive-group"u8, out RecordHeaderView old)
                || !record.Raw.Overlaps(old.Value, out int at)
                || !Varint.TryRead(record.Raw, out int _, out int lengthBytes)
            )
            {
                to.Write(record.Raw);
                continue;
            }

            ReadOnlySpan<byte> before = record.Raw[lengthBytes..(at - Varint.SizeOf(old.Value.Length))];
            ReadOnlySpan<byte> after = record.Raw[(at + old.Value.Length)..];
            to.Advance(
                Varint.Write(to.GetSpan(Varint.MaxIntBytes), before.Length + Varint.SizeOf(name.Length) + name.Length + after.Length)
            );
            to.Write(before);
            to.Advance(Varint.Write(to.GetSpan(Varint.MaxIntBytes), name.Length));
            to.Write(name);
            to.Write(after);
        }

        byte[] copy = to.WrittenSpan.ToArray();
        BinaryPrimitives.WriteInt32BigEndian(copy.AsSpan(RecordBatchLayout.BatchLength), copy.Length - RecordBatchLayout.LengthOverhead);
        Mark(copy);
        return copy;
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
