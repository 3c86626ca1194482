using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage;

/// <summary>Searches stored batches by timestamp.</summary>
public static class BatchTimes
{
    /// <summary>Returns the first message at or after an offset whose timestamp is at or after the time, or None.</summary>
    public static Result<Offset> Find(ReadOnlySpan<byte> batches, UnixMillis time, Offset from)
    {
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            RecordBatchHeader header = new(batch);
            bool mayMatch = header.MaxTimestamp >= time && header.NextOffset > from && header.RecordCount > 0 && !header.IsControl;
            Result<Offset> found = mayMatch ? FindInBatch(batch, time, from) : Offset.None;
            if (!found.IsOk || !found.Value.IsNone)
            {
                return found;
            }
        }

        return Offset.None;
    }

    private static Result<Offset> FindInBatch(ReadOnlySpan<byte> batch, UnixMillis time, Offset from)
    {
        if (!BatchScanner.HasValidCrc(batch))
        {
            return new Error(ErrorCode.CorruptLog, $"the batch at offset {new RecordBatchHeader(batch).BaseOffset} has a wrong checksum");
        }

        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out Error? error);
        if (error is Error refused)
        {
            // The batch was stored under different limits. Its base offset is the best available lower bound.
            return refused.Code == ErrorCode.DecompressionTooLarge ? new RecordBatchHeader(batch).BaseOffset : refused;
        }

        foreach (Record record in reader)
        {
            if (record.Timestamp >= time && record.Offset >= from)
            {
                return record.Offset;
            }
        }

        return Offset.None;
    }
}
