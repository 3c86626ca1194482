using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Shares;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Fixtures;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Kafka;

public sealed class ShareSessionTests : IAsyncLifetime
{
    private const int ValueBytes = 10_000;

    private TestNode node = null!;
    private KafkaWire client = null!;

    public async Task InitializeAsync()
    {
        node = await TestNode.StartAsync(["kafka-port=0"]);
        client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 2);
    }

    public async Task DisposeAsync()
    {
        client.Dispose();
        await node.DisposeAsync();
    }

    private Guid Topic =>
        node.Host.Services.GetRequiredService<BrokerPorts>().Image.Topics.Single(static one => one.Name == "orders").Id.Value;

    [Fact]
    public async Task A_member_acknowledges_on_another_connection()
    {
        await PublishAsync(0);
        long offset = Assert.Single(Leases(await FetchAsync(epoch: 0))).First;
        using KafkaWire other = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        ShareAcknowledgeResponse response = await other.AskAsync<ShareAcknowledgeRequest, ShareAcknowledgeResponse>(
            ApiKey.ShareAcknowledge,
            1,
            new()
            {
                Group = "g",
                MemberId = "m",
                Epoch = 1,
                Topics =
                [
                    new()
                    {
                        Id = Topic,
                        Partitions =
                        [
                            new()
                            {
                                Settled =
                                [
                                    new()
                                    {
                                        First = offset,
                                        Last = offset,
                                        Kinds = [1],
                                    },
                                ],
                            },
                        ],
                    },
                ],
            }
        );
        Assert.Equal((KafkaError.None, KafkaError.None), (response.Error, response.Topics[0].Partitions[0].Error));
        Assert.Equal(KafkaError.InvalidShareSessionEpoch, (await FetchAsync(epoch: 1)).Error);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Members_that_share_a_connection_keep_their_sessions_and_leases()
    {
        await PublishAsync(0);
        Assert.Single(Leases(await FetchAsync(epoch: 0)));
        long second = await PublishAsync(0);

        Assert.Equal(second, Assert.Single(Leases(await FetchAsync(epoch: 0, member: "other"))).First);
        Assert.Equal(KafkaError.None, (await FetchAsync(epoch: -1)).Error);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Closing_a_session_does_not_raise_the_delivery_count()
    {
        await PublishAsync(0);
        Assert.Equal(1, Assert.Single(Leases(await FetchAsync(epoch: 0))).Attempt);
        Assert.Equal(KafkaError.None, (await FetchAsync(epoch: -1)).Error);
        Assert.Equal(1, Assert.Single(Leases(await FetchAsync(epoch: 0))).Attempt);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_consumer_that_disconnects_without_closing_its_session_uses_an_attempt()
    {
        await PublishAsync(0);
        Assert.Equal(1, Assert.Single(Leases(await FetchAsync(epoch: 0))).Attempt);

        client.Dispose();
        client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);

        Assert.Equal(2, Assert.Single(Leases(await FetchAsync(epoch: 0, member: "successor"))).Attempt);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Only_the_first_batch_exceeds_the_size_limit_and_the_partitions_take_turns()
    {
        foreach (int partition in new[] { 0, 0, 1, 1 })
        {
            await PublishAsync(partition);
        }

        List<int> served = [];
        for (int epoch = 0; epoch < 4; epoch++)
        {
            ShareFetchResponse response = await FetchAsync(epoch, maxBytes: 15_000);
            ShareFetchResponse.Partition only = Assert.Single(response.Topics[0].Partitions, static one => one.Leased.Length > 0);
            Assert.InRange(only.Records.Sum(static slice => slice.Length), ValueBytes, 15_000);
            served.Add(only.Index);
        }

        Assert.NotEqual(served[0], served[1]);
    }

    private static IEnumerable<ShareFetchResponse.Batch> Leases(ShareFetchResponse response) =>
        response.Topics.SelectMany(static topic => topic.Partitions).SelectMany(static partition => partition.Leased);

    private Task<long> PublishAsync(int partition) =>
        node.PublishAsync("orders", $$"""{"partition":{{partition}},"value":"{{new string('x', ValueBytes)}}"}""");

    private Task<ShareFetchResponse> FetchAsync(int epoch, int maxBytes = 100_000, string member = "m") =>
        client.AskAsync<ShareFetchRequest, ShareFetchResponse>(
            ApiKey.ShareFetch,
            1,
            new()
            {
                Group = "g",
                MemberId = member,
                Epoch = epoch,
                WaitMillis = 20_000,
                MaxBytes = maxBytes,
                MaxMessages = 10,
                Topics = [new() { Id = Topic, Partitions = [new() { Index = 0 }, new() { Index = 1 }] }],
            }
        );
}
