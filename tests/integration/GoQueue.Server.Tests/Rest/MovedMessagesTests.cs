using System.Text;
using System.Text.Json;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Routing;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Fixtures;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Rest;

/// <summary>A node that has not heard of added partitions gives messages to one that does not have their keys any more.</summary>
public sealed class MovedMessagesTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const int Messages = 60;

    [Fact]
    public async Task Z2_messages_for_a_partition_that_was_split_go_where_their_keys_are_now()
    {
        BrokerPorts broker = fixture.Node.Host.Services.GetRequiredService<BrokerPorts>();
        TopicImage before = (
            await broker.CreateAsync(new CreateTopic("split", 1, TopicSettingsPatch.Nothing), CancellationToken.None)
        ).Value;
        TopicImage after = (await broker.AddPartitionsAsync("split", 4, null, CancellationToken.None)).Value;
        using RecordBatchBuilder builder = new();
        for (int i = 0; i < Messages; i++)
        {
            Assert.True(builder.TryAppend(new UnixMillis(1), Key(i), Encoding.UTF8.GetBytes($"{i}"), int.MaxValue));
        }

        using SharedBuffer batch = builder.Build();
        PublishRequest request = new(new TopicPartition(before.Id, new PartitionIndex(0)), batch, Acks.All)
        {
            KnownPartitions = before.Partitions.Count,
        };
        PublishReceipt refused = await broker.PublishAsync(request with { Batch = batch.Retain() });
        Assert.True(MessageRerouter.NeedsRerouting(request, refused), refused.Error.ToString());

        PublishReceipt moved = await new MessageRerouter(broker, broker, TimeProvider.System).PublishAsync(request, null);

        Assert.True(moved.IsOk, moved.Error.ToString());
        for (int i = 0; i < Messages; i++)
        {
            StoredMessage stored = moved.Find(i);
            Assert.Equal(after.PartitionOf(Key(i)), stored.MovedTo);
            JsonElement read = (
                await fixture.Node.SendAsync("GET", $"/v1/topics/split/partitions/{stored.MovedTo}/messages?offset={stored.Offset}&limit=1")
            ).Json;
            Assert.Equal($"{i}", read.GetProperty("messages")[0].GetProperty("value").GetString());
        }
    }

    private static byte[] Key(int number) => Encoding.UTF8.GetBytes($"k{number % 13}");
}
