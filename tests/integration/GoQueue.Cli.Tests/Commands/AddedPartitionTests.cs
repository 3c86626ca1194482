using GoQueue.Cli.Tests.Running;
using GoQueue.Client;

namespace GoQueue.Cli.Tests.Commands;

[Collection(nameof(SharedBroker))]
public sealed class AddedPartitionTests(RunningBroker broker)
{
    [Theory]
    [InlineData("ranges")]
    [InlineData("murmur2")]
    [InlineData("crc32")]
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

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_schedule_key_replaces_a_message_in_the_parent_only_if_that_message_has_moved()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await using GoQueueClient client = GoQueueClient.Connect(broker.Grpc);
        string[] keys = [.. Enumerable.Range(0, 8).Select(static i => $"key-{i}")];
        await Task.WhenAll(keys.Select(key => ReplaceAsync(key, key, null)));
        await client.Admin.AddPartitionsAsync(topic, 2);

        DelayedReport[] replaced = await Task.WhenAll(keys.Select(key => ReplaceAsync(key, key, null)));
        Assert.Equal(keys.Length, await client.Delayed.CountAsync(topic));

        string stayed = keys[Array.FindIndex(replaced, static report => report.Partition == 0)];
        string moved = keys[Array.FindIndex(replaced, static report => report.Partition == 1)];
        await ReplaceAsync("two-keys", stayed, null);
        await ReplaceAsync("two-keys", moved, null);
        await ReplaceAsync("two-partitions", moved, 0);
        await ReplaceAsync("two-partitions", moved, 1);
        Assert.Equal(keys.Length + 4, await client.Delayed.CountAsync(topic));

        Task<DelayedReport> ReplaceAsync(string scheduleKey, string key, int? partition)
        {
            ProducerMessage message = ProducerMessage.OfText(key, "value") with { Partition = partition };
            return client.Delayed.ReplaceAsync(topic, scheduleKey, message, TimeSpan.FromHours(1));
        }
    }
}
