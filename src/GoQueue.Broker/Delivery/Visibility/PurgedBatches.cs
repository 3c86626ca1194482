using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Visibility;

/// <summary>
/// Hides purged delayed messages from a running delivery. The partition state settles such a message when it becomes due, but a delivery
/// knows only the settled ranges with which it was loaded.
/// </summary>
internal static class PurgedBatches
{
    /// <summary>Empties the settled batches, as compaction would, and skips those after the read. Takes ownership of the result.</summary>
    /// <param name="end">The offset up to which the group may read.</param>
    public static FetchResult Hide(FetchResult read, GroupCursor cursor, Offset end)
    {
        using FetchResult original = read;
        using RecordBatchRewriter rewriter = new();
        List<BufferSlice> visible = [];
        bool isPurged = false;
        foreach (BufferSlice slice in read.Slices)
        {
            int position = slice.Start;
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                RecordBatchHeader header = new(batch);
                isPurged = DeliveredMessages.TryRead(header, out _) && cursor.SkipSettled(header.BaseOffset) >= header.NextOffset;
                if (isPurged)
                {
                    rewriter.Begin(batch);
                    visible.Add(new BufferSlice(rewriter.Build(), 0, RecordBatchLayout.HeaderSize));
                }
                else
                {
                    visible.Add(new BufferSlice(slice.Buffer.Retain(), position, batch.Length));
                }

                position += batch.Length;
            }
        }

        return new FetchResult
        {
            Error = read.Error,
            Slices = visible,
            NextOffset = isPurged ? Offset.Max(read.NextOffset, Offset.Min(cursor.SkipSettled(read.NextOffset), end)) : read.NextOffset,
            HighWatermark = read.HighWatermark,
            LogStartOffset = read.LogStartOffset,
        };
    }
}
