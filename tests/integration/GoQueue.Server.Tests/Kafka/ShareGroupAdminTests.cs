using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Shares;
using GoQueue.Kafka.Topics;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Fixtures;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Kafka;

public sealed class ShareGroupAdminTests
{
    [Fact]
    public async Task The_filter_and_the_limits_apply_to_a_share_consumer()
    {
        await using TestNode node = await StartAsync();
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        foreach (char key in "xxyz")
        {
            await node.PublishAsync("orders", $$"""{"key":"{{key}}","value":"v"}""");
        }

        await node.SendAsync(
            "PUT",
            "/v1/groups/g",
            """{"settings":{"topics":["orders"],"filter":"key != null","keyRate":"1/h","concurrency":2}}"""
        );
        List<(long, long)> leased = [];
        await GoQueue.Testing.Eventually.TrueAsync(
            async () =>
            {
                leased.AddRange(
                    (await FetchAsync(node, client, "g"))
                        .Topics.SelectMany(topic => topic.Partitions)
                        .SelectMany(partition => partition.Leased, (_, range) => (range.First, range.Last))
                );
                return leased.Count > 0;
            },
            "the coordinator grants permits"
        );
        Assert.Equal([(2L, 2L), (4L, 4L)], leased);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_group_cannot_have_both_a_filter_and_consumers_that_would_bypass_it()
    {
        const string Filtered = """{"type":"exclusive","settings":{"topics":["orders"],"filter":"key != null"}}""";
        await using TestNode node = await StartAsync();
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.SendAsync("PUT", "/v1/groups/filtered", Filtered);
        Assert.Equal(KafkaError.InconsistentGroupProtocol, (await JoinAsync("filtered")).Error);

        Assert.Equal(KafkaError.None, (await JoinAsync("joined")).Error);
        Assert.Contains(
            "Kafka consumers",
            (await node.SendAsync("PUT", "/v1/groups/joined", Filtered)).Json.GetRawText(),
            StringComparison.Ordinal
        );

        Task<ConsumerGroupHeartbeatResponse> JoinAsync(string group) =>
            client.AskAsync<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(
                ApiKey.ConsumerGroupHeartbeat,
                1,
                new()
                {
                    Group = group,
                    MemberId = "m",
                    RebalanceMillis = 30_000,
                    Topics = ["orders"],
                    Owned = [],
                }
            );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_group_starts_where_its_config_says_at_the_first_fetch()
    {
        await using TestNode node = await StartAsync();
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        (string? Reset, int Count)[] cases = [(null, 0), ("earliest", 2), ("by_duration:P1DT2H", 2), ("by_duration:PT0S", 0)];
        foreach ((int index, (string? reset, int count)) in cases.Index())
        {
            await HeartbeatAsync(client, $"g{index}", 0);
            Assert.Equal(KafkaError.None, await SetAsync(client, $"g{index}", "share.auto.offset.reset", reset));
            Assert.Equal(count, Count(await FetchAsync(node, client, $"g{index}")));
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Configs_are_validated_described_and_applied()
    {
        await using TestNode node = await StartAsync();
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        Assert.Equal(KafkaError.None, await SetAsync(client, "g", "share.record.lock.duration.ms", " 45000"));
        Assert.Equal(KafkaError.None, await SetAsync(client, "g", "share.heartbeat.interval.ms", "7000"));
        Assert.Equal(KafkaError.InvalidConfig, await SetAsync(client, "g", "share.session.timeout.ms", "7000"));
        Assert.Equal(KafkaError.InvalidConfig, await SetAsync(client, "g", "share.auto.offset.reset", "by_duration:P1M"));
        Assert.Equal(KafkaError.InvalidConfig, await SetAsync(client, "g", "share.unknown", "1"));

        DescribeConfigsResponse described = await client.AskAsync<DescribeConfigsRequest, DescribeConfigsResponse>(
            ApiKey.DescribeConfigs,
            4,
            new() { Resources = [new() { Kind = 32, Name = "g" }] }
        );
        Assert.Equal(["7000", "45000"], described.Resources[0].Configs.Where(config => config.Source == 8).Select(config => config.Value));
        Assert.Equal(7000, (await HeartbeatAsync(client, "g", 0)).IntervalMillis);
        Assert.Equal(45_000, (await FetchAsync(node, client, "g")).LeaseMillis);
    }

    [Fact]
    public async Task The_isolation_level_decides_whether_an_open_transaction_is_delivered()
    {
        await using TestNode node = await StartAsync();
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        string transaction = (await node.SendAsync("POST", "/v1/transactions/begin", """{"transactionalId":"t"}""")).Json.GetRawText();
        await node.SendAsync("POST", "/v1/transactions/publish", transaction[..^1] + ""","topic":"orders","value":"open"}""");
        await SetAsync(client, "committed", "share.isolation.level", "read_committed");
        foreach ((string group, int count) in new[] { ("committed", 2), ("default", 3) })
        {
            await SetAsync(client, group, "share.auto.offset.reset", "earliest");
            Assert.Equal(count, Count(await FetchAsync(node, client, group)));
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Offsets_are_altered_described_and_deleted_while_the_group_is_empty()
    {
        await using TestNode node = await StartAsync();
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        Assert.Equal(KafkaError.GroupIdNotFound, (await DeleteAsync()).Error);
        Assert.Equal(
            [KafkaError.None, KafkaError.UnknownTopicOrPartition],
            (await AlterAsync()).Topics[0].Partitions.Select(one => one.Error)
        );
        Assert.Equal([(1L, 1L)], await DescribeAsync());

        await HeartbeatAsync(client, "g", 0);
        Assert.Equal(1, Count(await FetchAsync(node, client, "g")));
        Assert.Equal(KafkaError.NonEmptyGroup, (await AlterAsync()).Error);
        Assert.Equal(KafkaError.NonEmptyGroup, (await DeleteAsync()).Error);

        await HeartbeatAsync(client, "g", -1);
        Assert.Equal(KafkaError.None, (await DeleteAsync()).Topics[0].Error);
        Assert.Empty(await DescribeAsync());

        Task<AlterShareGroupOffsetsResponse> AlterAsync() =>
            client.AskAsync<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse>(
                ApiKey.AlterShareGroupOffsets,
                0,
                new() { Group = "g", Topics = [new() { Name = "orders", Partitions = [new() { Offset = 1 }, new() { Index = 1 }] }] }
            );

        Task<DeleteShareGroupOffsetsResponse> DeleteAsync() =>
            client.AskAsync<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse>(
                ApiKey.DeleteShareGroupOffsets,
                0,
                new() { Group = "g", Topics = [new() { Name = "orders" }] }
            );

        async Task<IEnumerable<(long Offset, long Lag)>> DescribeAsync() =>
            (
                await client.AskAsync<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse>(
                    ApiKey.DescribeShareGroupOffsets,
                    1,
                    new() { Groups = [new() { Name = "g" }] }
                )
            )
                .Groups[0]
                .Topics.SelectMany(topic => topic.Partitions)
                .Select(one => (one.Offset, one.Lag));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_fetch_respects_its_size_limit_and_closing_omits_a_deleted_topic()
    {
        await using TestNode node = await StartAsync();
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        Assert.Equal(1, Count(await FetchAsync(node, client, "g", maxBytes: 100)));

        await node.SendAsync("DELETE", "/v1/topics/orders");
        ShareAcknowledgeResponse closed = await client.AskAsync<ShareAcknowledgeRequest, ShareAcknowledgeResponse>(
            ApiKey.ShareAcknowledge,
            1,
            new()
            {
                Group = "g",
                MemberId = "m",
                Epoch = -1,
            }
        );
        Assert.Equal((KafkaError.None, 0), (closed.Error, closed.Topics.Length));
    }

    private static async Task<TestNode> StartAsync()
    {
        TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        await node.CreateTopicAsync("orders", partitions: 1);
        await node.PublishAsync("orders", """{"value":"a"}""");
        await node.PublishAsync("orders", """{"value":"b"}""");
        return node;
    }

    private static long Count(ShareFetchResponse response) =>
        response.Topics.Single().Partitions.Single().Leased.Sum(range => range.Last - range.First + 1);

    private static Task<ShareGroupHeartbeatResponse> HeartbeatAsync(KafkaWire client, string group, int epoch) =>
        client.AskAsync<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>(
            ApiKey.ShareGroupHeartbeat,
            1,
            new()
            {
                Group = group,
                MemberId = "m",
                Epoch = epoch,
                Topics = ["orders"],
            }
        );

    private static Task<ShareFetchResponse> FetchAsync(TestNode node, KafkaWire client, string group, int maxBytes = 100_000)
    {
        Guid topic = node.Host.Services.GetRequiredService<BrokerPorts>().Image.Topics.Single(one => one.Name == "orders").Id.Value;
        return client.AskAsync<ShareFetchRequest, ShareFetchResponse>(
            ApiKey.ShareFetch,
            1,
            new()
            {
                Group = group,
                MemberId = "m",
                MaxBytes = maxBytes,
                MaxMessages = 10,
                Topics = [new() { Id = topic, Partitions = [new()] }],
            }
        );
    }

    /// <summary>A null value deletes the config.</summary>
    private static async Task<KafkaError> SetAsync(KafkaWire client, string group, string name, string? value) => (
            await client.AskAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
                ApiKey.IncrementalAlterConfigs,
                1,
                new()
                {
                    Resources =
                    [
                        new()
                        {
                            Kind = 32,
                            Name = group,
                            Configs =
                            [
                                new()
                                {
                                    Name = name,
                                    Value = value,
                                    Operation = value is null ? ConfigChange.Unset : ConfigChange.Set,
                                },
                            ],
                        },
                    ],
                }
            )
        ).Resources[0].Error;
}
