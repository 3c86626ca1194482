using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Topics;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Kafka;

public sealed class ExternalListenerTests
{
    [Fact]
    public async Task Each_listener_advertises_its_own_addresses()
    {
        await using TestNode node = await TestNode.StartAsync([
            "kafka-port=0",
            "kafka-external-port=0",
            "advertise.kafka=inside.test:1",
            "advertise.kafka-external=outside.test:2",
        ]);
        using KafkaWire inside = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        using KafkaWire outside = await KafkaWire.ConnectAsync(node.Host.Addresses.KafkaExternal!);

        await AssertAdvertisesAsync(inside, ("inside.test", 1));
        await AssertAdvertisesAsync(outside, ("outside.test", 2));
    }

    private static async Task AssertAdvertisesAsync(KafkaWire client, (string Host, int Port) expected)
    {
        MetadataResponse metadata = await client.AskAsync<MetadataRequest, MetadataResponse>(ApiKey.Metadata, 12, new());
        DescribeClusterResponse cluster = await client.AskAsync<DescribeClusterRequest, DescribeClusterResponse>(
            ApiKey.DescribeCluster,
            0,
            new()
        );
        FindCoordinatorResponse coordinator = await client.AskAsync<FindCoordinatorRequest, FindCoordinatorResponse>(
            ApiKey.FindCoordinator,
            3,
            new() { Key = "billing" }
        );

        Assert.Equal(expected, (metadata.Nodes[0].Host, metadata.Nodes[0].Port));
        Assert.Equal(expected, (cluster.Nodes[0].Host, cluster.Nodes[0].Port));
        Assert.Equal(expected, (coordinator.Host, coordinator.Port));
    }
}
