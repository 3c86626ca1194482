using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Server.Api.Browsing;

/// <summary>Finds one record among stored batches.</summary>
internal static class StoredRecord
{
    public delegate T RecordSelector<out T>(Record record, PriorityLane lane);

    /// <summary>Applies <paramref name="selector"/> to the message at an offset. Returns false for a gap or an internal record.</summary>
    public static bool TrySelect<T>(FetchResult read, Offset offset, RecordSelector<T> selector, out T? found)
    {
        foreach (BufferSlice slice in read.Slices)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                RecordBatchHeader header = new(batch);
                if (header.IsControl || header.NextOffset <= offset)
                {
                    continue;
                }

                using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
                foreach (Record record in reader)
                {
                    if (record.Offset == offset)
                    {
                        found = selector(record, header.Lane);
                        return true;
                    }
                }
            }
        }

        found = default;
        return false;
    }
}
