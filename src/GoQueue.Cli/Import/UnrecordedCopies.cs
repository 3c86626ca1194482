using Confluent.Kafka;
using GoQueue.Client;
using Source = Confluent.Kafka.ConsumeResult<byte[], byte[]>;

namespace GoQueue.Cli.Import;

/// <summary>
/// Finds the copies that a killed import stored before it could write their journal entry. In each partition, they follow the last recorded
/// copy and are the next source messages in order, so the search ends at the first message without a copy.
/// </summary>
internal sealed class UnrecordedCopies(GoQueueClient client, CopyJournal journal)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly HashSet<TopicPartition> exhausted = [];

    /// <summary>Returns the target offsets of the leading messages that already have a copy.</summary>
    public async Task<List<long>> FindAsync(TopicPartition partition, Source[] messages, CancellationToken cancel)
    {
        List<long> offsets = [];
        if (messages.Length == 0 || exhausted.Contains(partition))
        {
            return offsets;
        }

        PartitionOffsets range = await client.Admin.GetOffsetsAsync(partition.Topic, partition.Partition.Value, null, cancel);
        long end = range.HighWatermark;
        while (range.LastStable < end)
        {
            await Task.Delay(Pause, cancel); // the commit marker is not written yet
            range = await client.Admin.GetOffsetsAsync(partition.Topic, partition.Partition.Value, null, cancel);
        }

        long from = journal[partition].TargetOffsetOf(long.MaxValue);
        if (from < end)
        {
            await foreach (ConsumedMessage stored in TargetReader.ReadAsync(client, partition, from, Isolation.Committed, cancel))
            {
                Source next = messages[offsets.Count];
                if (MessageCopy.Checksum(stored, next) == MessageCopy.Checksum(next))
                {
                    offsets.Add(stored.Offset);
                }

                if (offsets.Count == messages.Length)
                {
                    return offsets;
                }
            }
        }

        exhausted.Add(partition);
        return offsets;
    }
}
