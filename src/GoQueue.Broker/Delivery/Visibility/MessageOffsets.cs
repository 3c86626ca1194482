using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery.Visibility;

/// <summary>Finds the offsets in stored batches that hold messages, excluding state records and compaction gaps.</summary>
internal static class MessageOffsets
{
    /// <summary>Adds the message ranges within <c>[from, upTo)</c> in order, merging adjacent ones.</summary>
    /// <param name="slices">All stored batches of the range.</param>
    /// <param name="holes">Receives the ranges whose records no longer exist.</param>
    public static void AddTo(List<OffsetRange> ranges, IReadOnlyList<BufferSlice> slices, Offset from, Offset upTo, List<OffsetRange> holes)
    {
        Offset passed = from;
        foreach (BufferSlice slice in slices)
        {
            ReadOnlySpan<byte> rest = slice.Span;
            while (rest.Length >= RecordBatchLayout.HeaderSize)
            {
                RecordBatchHeader header = new(rest);
                ReadOnlySpan<byte> batch = rest[..(int)header.TotalSize];
                Add(holes, passed, Offset.Min(header.BaseOffset, upTo));
                if (!header.IsControl && header.NextOffset > from && header.BaseOffset < upTo)
                {
                    AddBatch(ranges, batch, from, upTo, holes);
                }

                passed = Offset.Max(passed, header.NextOffset);
                rest = rest[batch.Length..];
            }
        }

        Add(holes, passed, upTo);
    }

    /// <summary>Like <see cref="AddTo"/>, for one data batch.</summary>
    public static void AddBatch(List<OffsetRange> ranges, ReadOnlySpan<byte> batch, Offset from, Offset upTo, List<OffsetRange> holes)
    {
        RecordBatchHeader header = new(batch);
        if (header.RecordCount == header.LastOffsetDelta + 1)
        {
            Add(ranges, Offset.Max(header.BaseOffset, from), Offset.Min(header.NextOffset, upTo));
            return;
        }

        using RecordBatchReader reader = RecordBatchReader.OpenStored(batch);
        Offset passed = Offset.Max(header.BaseOffset, from);
        foreach (Record record in reader)
        {
            if (record.Offset >= upTo)
            {
                break;
            }

            if (record.Offset >= from)
            {
                Add(ranges, record.Offset, record.Offset.Next);
                Add(holes, passed, record.Offset);
                passed = record.Offset.Next;
            }
        }

        Add(holes, passed, Offset.Min(header.NextOffset, upTo));
    }

    private static void Add(List<OffsetRange> ranges, Offset first, Offset end)
    {
        if (first >= end)
        {
            return;
        }

        if (ranges.Count > 0 && ranges[^1].End == first)
        {
            ranges[^1] = ranges[^1] with { End = end };
        }
        else
        {
            ranges.Add(new OffsetRange(first, end));
        }
    }
}
