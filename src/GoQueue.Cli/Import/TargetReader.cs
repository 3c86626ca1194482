using System.Runtime.CompilerServices;
using Confluent.Kafka;
using GoQueue.Client;

namespace GoQueue.Cli.Import;

/// <summary>Reads copies back from the target cluster.</summary>
internal static class TargetReader
{
    /// <summary>Reads from an offset, or from the log start if that is later, to the current end.</summary>
    public static async IAsyncEnumerable<ConsumedMessage> ReadAsync(
        GoQueueClient client,
        TopicPartition partition,
        long from,
        Isolation isolation,
        [EnumeratorCancellation] CancellationToken cancel = default
    )
    {
        await using GoQueueConsumer consumer = client.CreateConsumer(
            new ConsumerOptions
            {
                Topic = partition.Topic,
                Partitions = [partition.Partition.Value],
                Start = StartPosition.AtOffset(from),
                OnOutOfRange = OffsetResetPolicy.Earliest,
                Isolation = isolation,
                IncludeExpired = true,
                StopAtEnd = true,
            }
        );
        await foreach (ConsumedMessage message in consumer.ReadAsync(cancel))
        {
            yield return message;
        }
    }
}
