using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Topics;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Fixtures;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Kafka;

/// <summary>Broker 2 is registered but never runs, so a reassignment to it stays in progress.</summary>
public sealed class PartitionAdminTests
{
    private const byte Preferred = 0;
    private const byte Unclean = 1;

    private static readonly NodeId Online = new("node-1");
    private static readonly NodeId Offline = new("node-2");

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_reassignment_is_started_listed_and_cancelled_per_partition()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 2);
        await RegisterOfflineBrokerAsync(node);

        Assert.Equal(KafkaError.UnknownTopicOrPartition, await ReassignAsync(client, 2, [1]));
        Assert.Equal(KafkaError.InvalidReplicaAssignment, await ReassignAsync(client, 0, [7]));
        Assert.Equal(KafkaError.InvalidReplicaAssignment, await ReassignAsync(client, 0, []));
        Assert.Equal(KafkaError.None, await ReassignAsync(client, 0, [2]));
        Assert.Equal(KafkaError.None, await ReassignAsync(client, 1, [2]));
        Assert.True(await ListAsync(client, [new() { Name = "orders", Partitions = [0] }]) is [{ Index: 0 }]);

        Assert.Equal(KafkaError.None, await ReassignAsync(client, 0, null));

        Assert.Equal(KafkaError.NoReassignmentInProgress, await ReassignAsync(client, 0, null));
        Assert.True(await ListAsync(client, null) is [{ Index: 1, Replicas: [2, 1], Adding: [2], Removing: [1] }]);
    }

    [Fact]
    public async Task Only_an_unclean_election_chooses_a_replica_that_is_out_of_sync()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        IMetadataLog metadata = await RegisterOfflineBrokerAsync(node);
        PartitionImage[] leaderless =
        [
            .. PartitionLayout
                .Equal([NodeList.Of(Offline, Online), NodeList.Of(Offline)])
                .Select(static partition => partition with { Leader = null, InSync = NodeList.Of(Offline) }),
        ];
        CreateTopicCommand create = new(
            new TopicId(Guid.NewGuid()),
            "orders",
            TopicSettings.Default,
            leaderless,
            UnixMillis.From(TimeProvider.System)
        );
        Assert.Null((await metadata.ProposeAsync(create, CancellationToken.None)).Value.Error);

        Assert.Equal(KafkaError.InvalidRequest, await ElectAsync(client, 0, type: 2));
        Assert.Equal(KafkaError.PreferredLeaderNotAvailable, await ElectAsync(client, 0, Preferred));
        Assert.Equal(KafkaError.EligibleLeadersNotAvailable, await ElectAsync(client, 1, Unclean));
        Assert.Equal(KafkaError.None, await ElectAsync(client, 0, Unclean));

        Assert.Equal(Online, Assert.Single(metadata.Image.Topics).Partitions[0].Leader);
        Assert.Equal(KafkaError.ElectionNotNeeded, await ElectAsync(client, 0, Unclean));
    }

    private static async Task<IMetadataLog> RegisterOfflineBrokerAsync(TestNode node)
    {
        IMetadataLog metadata = node.Host.Services.GetRequiredService<BrokerPorts>().Api.Metadata;
        Endpoint unused = new("127.0.0.1", 0);
        RegisterBrokerCommand register = new(Offline, Guid.NewGuid(), new BrokerEndpoints(unused, unused, unused), null, BrokerEpoch.None);
        Assert.Null((await metadata.ProposeAsync(register, CancellationToken.None)).Value.Error);
        return metadata;
    }

    private static async Task<KafkaError> ElectAsync(KafkaWire client, int partition, byte type)
    {
        ElectLeadersRequest request = new() { ElectionType = type, Topics = [new() { Name = "orders", Partitions = [partition] }] };
        ElectLeadersResponse response = await client.AskAsync<ElectLeadersRequest, ElectLeadersResponse>(ApiKey.ElectLeaders, 2, request);
        return response.Topics[0].Partitions[0].Error;
    }

    private static async Task<KafkaError> ReassignAsync(KafkaWire client, int partition, int[]? replicas)
    {
        AlterPartitionReassignmentsRequest request = new()
        {
            Topics = [new() { Name = "orders", Partitions = [new() { Index = partition, Replicas = replicas }] }],
        };
        byte[]? response = await client.TryAskAsync(ApiKey.AlterPartitionReassignments, 0, request);
        return KafkaWire.Read<AlterPartitionReassignmentsResponse>(response!, 0).Topics[0].Partitions[0].Error;
    }

    private static async Task<ListPartitionReassignmentsResponse.Partition[]> ListAsync(
        KafkaWire client,
        ListPartitionReassignmentsRequest.Topic[]? topics
    )
    {
        ListPartitionReassignmentsRequest request = new() { Topics = topics };
        byte[]? response = await client.TryAskAsync(ApiKey.ListPartitionReassignments, 0, request);
        return Assert.Single(KafkaWire.Read<ListPartitionReassignmentsResponse>(response!, 0).Topics).Partitions;
    }
}
