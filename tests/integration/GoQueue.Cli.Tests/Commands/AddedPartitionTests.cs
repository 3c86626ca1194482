using GoQueue.Cli.Tests.Running;
using GoQueue.Client;

namespace GoQueue.Cli.Tests.Commands;

public sealed class AddedPartitionTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Theory]
    [InlineData("ranges")]
    [InlineData("murmur2")]
    public async Task Another_producer_gets_the_original_of_a_message_id_after_partitions_were_added(string partitioner)
    {
        string topic = await broker.CreateTopicAsync("--partitions", "2", "--partitioner", partitioner);
        IReadOnlyList<DeliveryReport> stored = [];
        foreach (int nextCount in (int[])[3, 7, 8])
        {
            await using GoQueueClient client = GoQueueClient.Connect(broker.Grpc);
            await using GoQueueProducer producer = client.CreateProducer();
            ProducerMessage[] messages =
            [
                .. Enumerable
                    .Range(0, stored.Count + 30)
                    .Select(static i => ProducerMessage.OfText(i % 2 == 0 ? $"key-{i}" : null, "value") with { MessageId = $"id-{i}" }),
            ];

            IReadOnlyList<DeliveryReport> reports = await producer.SendBatchAsync(topic, messages);

            Assert.Equal(
                stored.Select(static one => (one.Partition, one.Offset)),
                reports.Where(static one => one.IsDuplicate).Select(static one => (one.Partition, one.Offset))
            );
            stored = reports;
            await client.Admin.AddPartitionsAsync(topic, nextCount);
        }
    }
}
