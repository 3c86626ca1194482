using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Model;

/// <summary>A Kafka consumer that reads the model's topic to its end, commits, and later resumes at its committed offsets.</summary>
internal sealed class ModelKafkaReader(short version)
{
    private readonly KafkaReads kafka = new("kafka-reader", version);
    private readonly Dictionary<TopicPartition, HashSet<Offset>> seen = [];

    /// <summary>Asserts that the consumer sees each committed message once, reaches the end offset, and then has no lag.</summary>
    public async Task CatchUpAsync(TestBroker broker, TopicImage topic)
    {
        foreach (TopicPartition partition in topic.Partitions.Select(one => new TopicPartition(topic.Id, one.Index)))
        {
            Result<PartitionOffsets> range = default;
            await Eventually.TrueAsync(
                async () => (range = await broker.Partitions.MessageRangeAsync(partition, default)).IsOk,
                "the partition is readable"
            );
            Offset position = seen.TryAdd(partition, []) ? Offset.Zero : (await kafka.CommittedAsync(broker.Api, partition)).Require();
            while (
                (await kafka.FetchAsync(broker.Api, partition, position, broker.Time)).Require() is var (messages, next) && next > position
            )
            {
                Assert.All(messages, offset => Assert.True(seen[partition].Add(offset), $"{offset} was read twice"));
                position = next;
            }

            Assert.True(position >= range.Value.HighWatermark, $"the position {position} is below the end {range.Value.HighWatermark}");
            Assert.Subset(seen[partition], await ReadStoredAsync(broker, partition, position));
            (await kafka.CommitAsync(broker.Api, partition, position)).Require();
            Assert.Equal(0, (await kafka.LagAsync(broker.Api, partition)).Require());
        }
    }

    private static async Task<HashSet<Offset>> ReadStoredAsync(TestBroker broker, TopicPartition partition, Offset end)
    {
        HashSet<Offset> stored = [];
        for (Offset next = Offset.Zero; next < end; )
        {
            FetchRequest request = new(partition, next, 1 << 20, TimeSpan.Zero);
            using FetchResult read = TargetedBatches.Hide(await broker.Partitions.FetchAsync(request, default), group: null);
            Assert.Equal(ErrorCode.None, read.Error.Code);
            stored.UnionWith(KafkaReads.Parse(read.Slices, next).Messages.Where(offset => offset < end));
            Assert.True(read.NextOffset > next, $"an open transaction hides offset {next}");
            next = read.NextOffset;
        }

        return stored;
    }
}
