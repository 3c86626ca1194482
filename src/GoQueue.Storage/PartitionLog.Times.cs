using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage;

/// <content>Look-up by time.</content>
public sealed partial class PartitionLog
{
    private const int LookUpChunkBytes = 64 * 1024;

    /// <summary>
    /// Returns the first offset with a timestamp at or after <paramref name="time"/> (docs/internals/rules.md X1), or
    /// <see cref="Offset.None"/> if there is none below <paramref name="upTo"/>. Handles out-of-order timestamps: the index gives a lower
    /// bound, from which batches are scanned. State records are skipped.
    /// </summary>
    /// <param name="from">The offset at which the search starts.</param>
    public Result<Offset> OffsetForTime(UnixMillis time, Offset upTo, Offset from = default)
    {
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            int seenTruncations = Volatile.Read(ref truncations);
            Offset limit = Offset.Min(upTo, EndOffset);
            Result<Offset>? found = FindTime(Volatile.Read(ref segments), time, from, limit);
            if (found is Result<Offset> response && Volatile.Read(ref truncations) == seenTruncations && seenTruncations % 2 == 0)
            {
                return response;
            }

            Thread.Yield();
        }

        return new Error(ErrorCode.OffsetNotAvailable, $"the log changed during every attempt to look up time {time}");
    }

    private Result<Offset>? FindTime(Segment[] list, UnixMillis time, Offset from, Offset limit)
    {
        for (int index = 0; index < list.Length && list[index].BaseOffset < limit; index++)
        {
            Segment segment = list[index];
            if (index + 1 < list.Length && list[index + 1].BaseOffset <= from)
            {
                continue;
            }

            if (!segment.TryAcquire())
            {
                return null; // The segment was removed concurrently; retry.
            }

            try
            {
                if (segment.TryLastTime(out UnixMillis largest) && largest < time)
                {
                    continue;
                }

                Result<Offset> found = FindTimeIn(segment, time, from, limit);
                if (!found.IsOk || !found.Value.IsNone)
                {
                    return found;
                }
            }
            finally
            {
                segment.Release();
            }
        }

        return (Result<Offset>)Offset.None;
    }

    private Result<Offset> FindTimeIn(Segment segment, UnixMillis time, Offset from, Offset limit)
    {
        long position = 0;
        if (segment.Times.TryFloor(time.Value - 1, out IndexEntry entry))
        {
            position = segment.FloorPosition(segment.BaseOffset + entry.Value);
        }

        long size = segment.Size; // An append can increase it during the scan.
        using BatchScanner scanner = new(segment.File, position, size, isVerifying: false, LookUpChunkBytes);
        while (true)
        {
            ScanStatus status = scanner.Peek(out ReadOnlySpan<byte> batch);
            if (status != ScanStatus.Batch)
            {
                return status == ScanStatus.End && scanner.Position >= size
                    ? Offset.None
                    : new Error(
                        ErrorCode.CorruptLog,
                        $"corrupt data at position {scanner.Position} of segment {segment.BaseOffset} in {directory.Path}"
                    );
            }

            RecordBatchHeader header = new(batch);
            if (header.BaseOffset >= limit)
            {
                return Offset.None;
            }

            Result<Offset> found = BatchTimes.Find(batch, time, from);
            if (!found.IsOk || !found.Value.IsNone)
            {
                return found.IsOk && found.Value >= limit ? Offset.None : found;
            }

            scanner.Advance(batch.Length);
        }
    }
}
