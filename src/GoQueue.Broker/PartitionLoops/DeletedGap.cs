using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Cursors;
using GoQueue.Storage;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// The offsets before the log start that held no message for a Kafka consumer (docs/adr/0085). The log is read before they are deleted,
/// because the fold counts targeted redrives and compacted offsets as messages, and merges old ranges. Use only on the partition loop.
/// </summary>
internal sealed class DeletedGap(PartitionLog log)
{
    /// <summary>Bounds the time on the partition loop. One read suffices if the last deleted data batch is an ordinary one.</summary>
    private const int MaxReads = 256;

    private Offset first = Offset.None;
    private Offset end = Offset.None;

    /// <summary>Walks back from a new log start to the last visible message.</summary>
    public void MoveTo(Offset start, CursorPart cursors)
    {
        Offset from = start;
        for (int reads = 0; reads < MaxReads && from > end; reads++)
        {
            Offset earlier = cursors.EndOfMessages(from);
            if (earlier == from)
            {
                earlier = SkipBatchBefore(from);
            }

            if (earlier == from)
            {
                break;
            }

            from = earlier;
        }

        first = from <= end ? Offset.Min(first, from) : from;
        end = start;
    }

    /// <summary>Returns whether a consumer at the start of the range misses no message if it continues at its end.</summary>
    public bool Covers(OffsetRange range, CursorPart cursors) =>
        cursors.HasNoMessages(range.First, range.End) || (first <= range.First && range.End <= end);

    /// <summary>Returns the offset itself if a visible message may precede it.</summary>
    private Offset SkipBatchBefore(Offset offset)
    {
        if (offset <= log.StartOffset)
        {
            return offset;
        }

        Offset last = new(offset.Value - 1);
        Offset earlier = offset;
        IReadOnlyList<BufferSlice> slices = log.Read(last, log.EndOffset, 1).Slices;
        if (slices.Count > 0)
        {
            RecordBatchHeader header = new(slices[0].Span);
            if (header.BaseOffset > last)
            {
                earlier = last; // compaction has removed its batch
            }
            else if (
                header.IsControl
                || header.RecordCount == 0
                || TargetedBatch.GroupOf(slices[0].Span[..(int)header.TotalSize]) is not null
            )
            {
                earlier = header.BaseOffset;
            }
        }

        foreach (BufferSlice slice in slices)
        {
            slice.Buffer.Release();
        }

        return earlier;
    }
}
