using GoQueue.Core;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage.Tiering;

/// <summary>Fills ranges from a local log.</summary>
public static class RangeSource
{
    /// <summary>
    /// Adds batches until the range is full or their segment ends, so that retention is as precise in the store as on disk. Blocks on disk
    /// I/O. Thread-safe. Errors: those of <see cref="PartitionLog.Read"/>.
    /// </summary>
    /// <returns>An upper bound on the arrival time of the batches.</returns>
    public static Result<UnixMillis> Fill(RangeBuilder range, PartitionLog log, Offset upTo, UnixMillis now)
    {
        Segment? segment = null;
        while (!range.IsFull && range.End < upTo && range.End != segment?.End)
        {
            segment = Array.FindLast(log.AllSegments(), one => one.BaseOffset <= range.End);

            // Compaction may have left a gap at the end of the segment. A read that stopped there would make no progress.
            bool stopsAtEnd = segment is { End.IsNone: false } && segment.BaseOffset >= log.Gaps.End;
            LogRead read = log.Read(range.End, stopsAtEnd ? Offset.Min(upTo, segment!.End) : upTo, RangeBuilder.ChunkBytes);
            if (read.Error is { } error)
            {
                return error;
            }

            if (read.Slices.Count == 0)
            {
                break;
            }

            foreach (BufferSlice slice in read.Slices)
            {
                range.Add(slice);
                slice.Buffer.Release();
            }
        }

        return ArrivalOf(Array.FindLast(log.AllSegments(), one => one.BaseOffset < range.End), now);
    }

    private static UnixMillis ArrivalOf(Segment? segment, UnixMillis now)
    {
        if (segment is null || !segment.TryAcquire())
        {
            return now;
        }

        try
        {
            return segment.LastArrival is { IsNone: false } arrival && arrival < now ? arrival : now;
        }
        finally
        {
            segment.Release();
        }
    }
}
