using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Kafka;

public sealed class FetchLimitTests
{
    private const int ValueBytes = 10_000;

    [Fact]
    public async Task Only_the_first_batch_of_a_response_may_exceed_a_size_limit()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 3);
        await node.ReadAsync("orders"); // waits until the empty partition is readable
        foreach (int partition in new[] { 1, 1, 2, 2 })
        {
            await node.PublishAsync("orders", $$"""{"partition":{{partition}},"value":"{{new string('x', ValueBytes)}}"}""");
        }

        Assert.Equal("0 2 2", await CountBatchesAsync(client, maxBytes: 100_000, partitionBytes: 100_000));
        Assert.Equal("0 2 1", await CountBatchesAsync(client, maxBytes: 35_000, partitionBytes: 100_000));
        Assert.Equal("0 1 0", await CountBatchesAsync(client, maxBytes: 15_000, partitionBytes: 100_000));
        Assert.Equal("0 1 1", await CountBatchesAsync(client, maxBytes: 100_000, partitionBytes: 15_000));
        Assert.Equal("0 1 0", await CountBatchesAsync(client, maxBytes: 100_000, partitionBytes: 100));
        Assert.Equal("0 1 0", await CountBatchesAsync(client, maxBytes: 0, partitionBytes: 0));

        // Waiting for min_bytes neither exceeds the limits nor delays a full response.
        Assert.Equal("0 1 1", await CountBatchesAsync(client, maxBytes: 25_000, partitionBytes: 15_000, minBytes: 1_000_000));
    }

    private static async Task<string> CountBatchesAsync(KafkaWire client, int maxBytes, int partitionBytes, int minBytes = 1)
    {
        FetchRequest.Partition[] partitions =
        [
            .. Enumerable.Range(0, 3).Select(index => new FetchRequest.Partition { Index = index, MaxBytes = partitionBytes }),
        ];
        FetchRequest request = new()
        {
            WaitMillis = 300_000,
            MinBytes = minBytes,
            MaxBytes = maxBytes,
            Topics = [new() { Name = "orders", Partitions = partitions }],
        };
        FetchResponse.Partition[] results = (await client.AskAsync<FetchRequest, FetchResponse>(ApiKey.Fetch, 12, request))
            .Topics[0]
            .Partitions;

        // A partition whose records did not fit must not appear to be at its end.
        Assert.All(results[1..], static result => Assert.Equal((KafkaError.None, 2L), (result.Error, result.HighWatermark)));
        return string.Join(' ', results.Select(static result => result.Records.Sum(static slice => slice.Length) / ValueBytes));
    }
}
