using System.Diagnostics;
using Confluent.Kafka;
using GoQueue.Client;
using Source = Confluent.Kafka.ConsumeResult<byte[], byte[]>;

namespace GoQueue.Cli.Import;

/// <summary>Copies messages in transactions that also record the progress. After a failure, an instance must not be used again.</summary>
internal sealed class KafkaMirror(GoQueueClient client, SourceReader reader, CopyJournal journal, RelaxedLimits limits)
{
    private const int MaxMessages = 10_000;
    private const int MaxBytes = 8 << 20;
    private static readonly TimeSpan Gathering = TimeSpan.FromMilliseconds(200);

    private readonly UnrecordedCopies unrecorded = new(client, journal);
    private Dictionary<TopicPartition, long> unfinished = [];

    /// <summary>Whether every partition is copied up to its goal, or up to an open transaction of the source.</summary>
    public bool HasReachedGoals => unfinished.Count == 0;

    public void Assign(IEnumerable<TopicPartitionOffset> positions, Dictionary<TopicPartition, long> goals)
    {
        reader.Assign(positions);
        unfinished = new(goals);
    }

    /// <summary>Copies the messages that arrive within a short time, and returns their number.</summary>
    public async Task<int> CopyBatchAsync(CancellationToken cancel)
    {
        List<Source> events = await Task.Run(Take, CancellationToken.None);
        List<Part> parts = [];
        foreach (IGrouping<TopicPartition, Source> partition in events.GroupBy(static one => one.TopicPartition))
        {
            // The end of a partition is recorded too, because it can follow transaction markers and aborted messages.
            long next = partition.Max(static one => one.Offset.Value + (one.IsPartitionEOF ? 0 : 1));
            Source[] messages = [.. partition.Where(static one => !one.IsPartitionEOF)];
            if (next > journal[partition.Key].Next || !journal.HasStarted(partition.Key))
            {
                List<long> found = await unrecorded.FindAsync(partition.Key, messages, cancel);
                parts.Add(new Part(partition.Key, messages, found, [.. messages.Skip(found.Count).Select(MessageCopy.Of)], next));
            }

            if (next >= unfinished.GetValueOrDefault(partition.Key) || partition.Last().IsPartitionEOF)
            {
                unfinished.Remove(partition.Key);
            }
        }

        if (parts.Count > 0)
        {
            await limits.RelaxForAsync(parts.SelectMany(static part => part.Messages));
            await journal.WriteAsync(transaction => Task.WhenAll(parts.Select(part => PublishAsync(transaction, part))));
        }

        return parts.Sum(static part => part.Copies.Length);
    }

    private List<Source> Take()
    {
        List<Source> events = [];
        long bytes = 0;
        Stopwatch gathering = Stopwatch.StartNew();
        while (
            events.Count < MaxMessages
            && bytes < MaxBytes
            && Gathering - gathering.Elapsed is { Ticks: > 0 } left
            && reader.Poll(left) is { } next
        )
        {
            events.Add(next);
            bytes += next.IsPartitionEOF ? 0 : MessageCopy.SizeOf(next);
        }

        return events;
    }

    private async Task<JournalEntry> PublishAsync(GoQueueTransaction transaction, Part part)
    {
        IReadOnlyList<DeliveryReport> stored = await transaction.PublishAsync(part.Partition.Topic, part.Copies);
        IEnumerable<long> targets = part.Found.Concat(stored.Select(static report => report.Offset));
        return journal.Progress(
            part.Partition,
            ImportOffsetMap.RunsOf(part.Messages.Select(static one => one.Offset.Value).Zip(targets)),
            part.Next
        );
    }

    /// <param name="Found">The target offsets of the leading messages that already have a copy.</param>
    /// <param name="Copies">The remaining messages.</param>
    private sealed record Part(TopicPartition Partition, Source[] Messages, List<long> Found, ProducerMessage[] Copies, long Next);
}
