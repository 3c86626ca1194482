using System.Net;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Kafka.Topics;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Formation;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Kafka;

public sealed class FollowerReadTests : IAsyncLifetime
{
    private TestNode[] nodes = [];

    public async Task InitializeAsync()
    {
        int[] ports = PeerPortGuardTests.FreePorts(3);
        string peers = string.Join(',', ports.Select(static (port, i) => $"node-{i + 1}=127.0.0.1:{port}"));
        nodes = await Task.WhenAll(
            ports.Select(
                (port, i) =>
                    TestNode.StartAsync([
                        $"node-id=node-{i + 1}",
                        $"rack=rack-{i + 1}",
                        $"peer-port={port}",
                        $"peers={peers}",
                        "kafka-port=0",
                    ])
            )
        );
        foreach (TestNode node in nodes)
        {
            await Eventually.TrueAsync(
                async () => (await node.SendAsync("GET", "/ready")).Status == HttpStatusCode.OK,
                "the node is ready"
            );
        }
    }

    public Task DisposeAsync() => Task.WhenAll(nodes.Select(static node => node.DisposeAsync().AsTask()));

    [Fact]
    public async Task The_leader_sends_a_consumer_to_the_replica_in_its_rack()
    {
        using KafkaWire leader = await KafkaWire.ConnectAsync(nodes[0].Host.Addresses.Kafka!);
        using KafkaWire follower = await KafkaWire.ConnectAsync(nodes[1].Host.Addresses.Kafka!);
        await Eventually.TrueAsync(
            async () => (await leader.AskAsync<MetadataRequest, MetadataResponse>(ApiKey.Metadata, 12, new())).Nodes.Length == 3,
            "all nodes are registered"
        );
        await leader.AskAsync<CreateTopicsRequest, CreateTopicsResponse>(
            ApiKey.CreateTopics,
            7,
            new()
            {
                Topics =
                [
                    new()
                    {
                        Name = "orders",
                        Partitions = -1,
                        Replicas = -1,
                        Placements = [new() { Nodes = [1, 2, 3] }],
                    },
                ],
            }
        );
        await nodes[0].PublishAsync("orders", """{"value":"a"}""");

        Assert.Equal((KafkaError.None, 2, false), await FetchAsync(leader, "rack-2"));
        Assert.Equal((KafkaError.None, -1, true), await FetchAsync(leader, "rack-1"));
        Assert.Equal((KafkaError.None, -1, true), await FetchAsync(leader, "elsewhere"));
        Assert.Equal((KafkaError.OffsetOutOfRange, -1, false), await FetchAsync(leader, "rack-2", offset: 9));
        Assert.Equal((KafkaError.None, -1, true), await FetchAsync(follower, "rack-2"));
        Assert.Equal((KafkaError.NotLeaderOrFollower, -1, false), await FetchAsync(follower, ""));

        await Task.WhenAll(WaitForNextAsync(), nodes[0].PublishAsync("orders", """{"value":"b"}"""));

        async Task WaitForNextAsync() => Assert.Equal((KafkaError.None, -1, true), await FetchAsync(follower, "rack-2", offset: 1));
    }

    private static async Task<(KafkaError Error, int PreferredReplica, bool HasRecords)> FetchAsync(
        KafkaWire client,
        string rack,
        long offset = 0
    )
    {
        FetchRequest request = new()
        {
            Rack = rack,
            Isolation = 1,
            WaitMillis = 300_000,
            MinBytes = 1,
            MaxBytes = 1000,
            Topics = [new() { Name = "orders", Partitions = [new() { Offset = offset, MaxBytes = 1000 }] }],
        };
        FetchResponse.Partition read = (await client.AskAsync<FetchRequest, FetchResponse>(ApiKey.Fetch, 12, request)).Topics[0].Partitions[
            0
        ];
        return (read.Error, read.BetterReplica, read.Records.Any(static slice => slice.Length > 0));
    }
}
