using System.Buffers.Binary;

namespace GoQueue.Core.Records;

/// <summary>
/// Rewrites a batch with an additional header on some records. The leader uses it to mark invalid messages in a topic whose schema
/// validation is set to warn.
/// </summary>
public static class RecordBatchNotes
{
    /// <summary>Returns the rewritten batch, or null if it would be too large.</summary>
    /// <param name="notes">The header values, by record index.</param>
    /// <param name="key">The header key. The key and the values are UTF-8.</param>
    public static SharedBuffer? Add(
        ReadOnlySpan<byte> batch,
        IReadOnlyDictionary<int, byte[]> notes,
        ReadOnlySpan<byte> key,
        int maxBatchBytes
    )
    {
        RecordBatchHeader original = new(batch);
        using RecordBatchBuilder builder = new();
        builder.Reset(original.BaseTimestamp, original.Lane, original.Compression, isTransactional: original.IsTransactional);
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        int index = 0;
        foreach (Record record in reader)
        {
            bool isNoted = notes.TryGetValue(index++, out byte[]? note);
            if (!builder.TryAppendCopy(record.Timestamp, record, isNoted ? key : default, note, maxBatchBytes))
            {
                return null;
            }
        }

        SharedBuffer noted = builder.Build(original.ProducerId, original.ProducerEpoch, original.BaseSequence);
        // This batch replaces the original, so its ids must still be deduplicated.
        short marks = (short)(original.Attributes & RecordBatchLayout.MessageIdsBit);
        BinaryPrimitives.WriteInt16BigEndian(
            noted.Span[RecordBatchLayout.Attributes..],
            (short)(new RecordBatchHeader(noted.Span).Attributes | marks)
        );
        BinaryPrimitives.WriteUInt32BigEndian(
            noted.Span[RecordBatchLayout.Crc..],
            Crc32C.Compute(RecordBatchHeader.CrcCovered(noted.Span))
        );
        if (TargetedBatch.GroupOf(batch) is not null)
        {
            TargetedBatch.Mark(noted.Span);
        }

        return noted;
    }
}
