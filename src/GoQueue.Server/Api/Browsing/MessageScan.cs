using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Server.Api.Browsing;

/// <summary>Extracts matching messages from stored batches and serializes them for the response.</summary>
internal sealed class MessageScan(MessageFilter filter, FoundMessageSerializer serializer, UnixMillis now, bool isCompacted)
{
    /// <summary>
    /// Adds the matches in <c>[from, upTo)</c> in offset order. Skips corrupt batches, which ordinary reads report. Thread-safe.
    /// </summary>
    public void Collect(ReadOnlySpan<byte> batches, int partition, Offset from, Offset upTo, List<FoundMessage> found)
    {
        foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(batches))
        {
            RecordBatchHeader header = new(batch);
            if (header.IsControl || header.NextOffset <= from || header.BaseOffset >= upTo)
            {
                continue;
            }

            using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
            foreach (Record record in reader)
            {
                if (
                    record.Offset >= from
                    && record.Offset < upTo
                    && RecordTtl.TryShow(record, now, isCompacted, out Record shown)
                    && filter.Matches(shown)
                )
                {
                    found.Add(new FoundMessage(record.Offset, record.Timestamp, serializer(partition, shown, header.Lane)));
                }
            }
        }
    }
}

/// <summary>Serializes a message for the response.</summary>
internal delegate byte[] FoundMessageSerializer(int partition, in Record record, PriorityLane lane);

/// <param name="Content">The output of the <see cref="FoundMessageSerializer"/>.</param>
internal sealed record FoundMessage(Offset Offset, UnixMillis Timestamp, byte[] Content);
