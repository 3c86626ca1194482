using System.Net;
using System.Text.Json;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Rest;

/// <summary>Partitions are added twice while the node stores the batches of one request.</summary>
public sealed class RepeatedSplitTests
{
    private const int Messages = 90;
    private const int Keys = 13;

    /// <summary>The request has three batches, so calls 1 to 3 are the first attempts, and later calls are rerouted batches.</summary>
    [Theory]
    [InlineData(1, 2, null)]
    [InlineData(1, 5, null)]
    [InlineData(2, 4, null)]
    [InlineData(2, 7, null)]
    [InlineData(1, 5, "request-1")]
    [InlineData(2, 7, "request-1")]
    [Trait("Speed", "Slow")]
    public async Task Z4_each_message_is_stored_once_and_each_key_keeps_its_order(int firstSplit, int secondSplit, string? idempotencyKey)
    {
        SplittingPartitions? splitting = null;
        await using TestNode node = await TestNode.StartAsync(wrap: broker =>
            TestNode.WithoutForwarding(broker with { Partitions = splitting = new(broker, "orders", firstSplit, secondSplit) })
        );
        await node.CreateTopicAsync("orders", partitions: 1);
        var messages = Enumerable.Range(0, Messages).Select(static i => new { key = $"k{i % Keys}", value = $"{i}".PadRight(30_000) });

        RestAnswer response = await node.SendAsync(
            "POST",
            "/v1/topics/orders/batch",
            JsonSerializer.Serialize(new { messages }),
            idempotencyKey: idempotencyKey
        );

        Assert.True(response.Status == HttpStatusCode.OK, response.Json.ToString());
        Assert.Equal(9, splitting!.PartitionCount);
        List<(int Number, int Partition, long Offset)> stored = await ReadAllAsync(node, splitting.PartitionCount);
        Assert.Equal(
            response
                .Json.GetProperty("results")
                .EnumerateArray()
                .Select(static (result, i) => (i, result.GetProperty("partition").GetInt32(), result.GetProperty("offset").GetInt64())),
            stored.Order()
        );
        Assert.Equal(Messages, stored.Count);

        // A partition has a higher number than the partition that it was split from.
        Assert.All(stored.Select(static one => one.Number).GroupBy(static number => number % Keys), static key =>
            Assert.Equal(key.Order(), key)
        );
    }

    private static async Task<List<(int Number, int Partition, long Offset)>> ReadAllAsync(TestNode node, int partitions)
    {
        List<(int Number, int Partition, long Offset)> stored = [];
        for (int partition = 0; partition < partitions; partition++)
        {
            for (long offset = 0, before = -1; offset > before; )
            {
                before = offset;
                RestAnswer page = await node.SendAsync("GET", $"/v1/topics/orders/partitions/{partition}/messages?offset={offset}");
                foreach (JsonElement message in page.Json.GetProperty("messages").EnumerateArray())
                {
                    offset = message.GetProperty("offset").GetInt64() + 1;
                    stored.Add((JsonSerializer.Deserialize<int>(message.GetProperty("value").GetString()!), partition, offset - 1));
                }
            }
        }

        return stored;
    }
}
