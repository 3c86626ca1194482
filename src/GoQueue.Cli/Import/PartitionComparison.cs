using Confluent.Kafka;
using GoQueue.Client;
using Source = Confluent.Kafka.ConsumeResult<byte[], byte[]>;

namespace GoQueue.Cli.Import;

/// <summary>
/// Reads a partition from both clusters, and compares each message that Kafka still has with the copy that the journal names.
/// </summary>
internal sealed class PartitionComparison(TopicPartition partition)
{
    public TopicPartition Partition => partition;

    public long SourceMessages { get; private set; }

    public long TargetMessages { get; private set; }

    public ulong SourceChecksum { get; private set; }

    public ulong TargetChecksum { get; private set; }

    /// <summary>Source messages whose copies compaction has removed. They are not in the other counts or the checksums.</summary>
    public long Compacted { get; private set; }

    /// <summary>Committed messages in the target that are not copies.</summary>
    public long Others { get; private set; }

    /// <summary>Messages in the target that only read-uncommitted consumers receive.</summary>
    public long Aborted { get; private set; }

    /// <summary>Keys that are deleted in Kafka, but have a value in the target.</summary>
    public int Undeleted { get; private set; }

    /// <summary>The number of source offsets after the compared range.</summary>
    public long Lag { get; set; }

    /// <summary>Describes the difference, or returns null if there is none.</summary>
    public string? Difference(bool allowsOthers) =>
        TargetMessages < SourceMessages ? $"{SourceMessages - TargetMessages} messages are missing"
        : TargetChecksum != SourceChecksum ? "the checksums differ"
        : Lag != 0 ? $"{Lag} offsets are not copied"
        : Undeleted > 0 ? $"{Undeleted} keys are deleted only in Kafka"
        : Others > 0 && !allowsOthers ? $"{Others} messages are not from Kafka"
        : null;

    public async Task RunAsync(GoQueueClient client, SourceReader reader, ImportOffsetMap map, bool isCompacted, CancellationToken cancel)
    {
        long unmapped = 0;
        DeletedKeys? deleted = isCompacted ? new() : null;
        await using IAsyncEnumerator<ConsumedMessage> target = TargetReader
            .ReadAsync(client, partition, 0, Isolation.Uncommitted, cancel)
            .GetAsyncEnumerator(cancel);
        ConsumedMessage? stored = await NextAsync();
        PartitionOffsets range = await client.Admin.GetOffsetsAsync(partition.Topic, partition.Partition.Value, null, cancel);
        foreach (Source message in map.Next == 0 ? [] : reader.Read(partition, map.Next))
        {
            cancel.ThrowIfCancellationRequested();
            long? copy = map.CopyOf(message.Offset);
            while (stored?.Offset < copy)
            {
                deleted?.Add(stored!, map.IsCopy(stored!.Offset));
                stored = await NextAsync();
            }

            if (stored is not null && stored.Offset == copy)
            {
                deleted?.Add(stored, isGoneFromSource: false);
                TargetMessages++;
                TargetChecksum = MessageCopy.Append(TargetChecksum, MessageCopy.Checksum(stored, message));
                stored = await NextAsync();
            }
            else if (isCompacted && copy >= range.LogStart && copy < range.HighWatermark)
            {
                Compacted++; // nothing else removes a message from the middle of a log
                continue;
            }

            SourceMessages++;
            SourceChecksum = MessageCopy.Append(SourceChecksum, MessageCopy.Checksum(message));
        }

        while (stored is not null)
        {
            deleted?.Add(stored, map.IsCopy(stored.Offset));
            stored = await NextAsync();
        }

        Undeleted = deleted is { IsEmpty: false } ? deleted.CountFrom(map.TargetOffsetOf(reader.StartOf(partition))) : 0;
        if (unmapped > 0)
        {
            Others = await TargetReader
                .ReadAsync(client, partition, 0, Isolation.Committed, cancel)
                .LongCountAsync(one => !map.IsCopy(one.Offset), cancel);
            Aborted = Math.Max(0, unmapped - Others);
        }

        async ValueTask<ConsumedMessage?> NextAsync()
        {
            if (!await target.MoveNextAsync())
            {
                return null;
            }

            unmapped += map.IsCopy(target.Current.Offset) ? 0 : 1;
            return target.Current;
        }
    }
}
