using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Server.Api.Browsing;

/// <summary>Takes the messages that fit out of stored batches, in the form in which they are answered.</summary>
internal sealed class MessageScan(MessageFilter filter, MessageForm form, UnixMillis now, bool isCompacted)
{
    /// <summary>Adds what fits within <c>[from, upTo)</c>, in offset order. A batch that cannot be decoded is passed over: who reads the partition is told of it. Any thread.</summary>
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
                if (record.Offset >= from && record.Offset < upTo && RecordTtl.TryShow(record, now, isCompacted, out Record shown) && filter.Fits(shown))
                {
                    found.Add(new FoundMessage(record.Offset, record.Timestamp, form(partition, shown, header.Lane)));
                }
            }
        }
    }
}

/// <summary>A message as it is answered.</summary>
internal delegate byte[] MessageForm(int partition, in Record record, PriorityLane lane);

/// <param name="Content">As the <see cref="MessageForm"/> has made it.</param>
internal sealed record FoundMessage(Offset Offset, UnixMillis Timestamp, byte[] Content);
