using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Sqs.Messages;

/// <summary>Walks through the messages of a fetch.</summary>
internal static class StoredRecords
{
    public delegate void Visitor(in Record record);

    public static void Visit(IReadOnlyList<BufferSlice> slices, Visitor visit)
    {
        foreach (BufferSlice slice in slices)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                if (new RecordBatchHeader(batch).IsControl)
                {
                    continue;
                }

                using RecordBatchReader reader = RecordBatchReader.OpenStored(batch);
                foreach (Record record in reader)
                {
                    visit(record);
                }
            }
        }
    }
}
