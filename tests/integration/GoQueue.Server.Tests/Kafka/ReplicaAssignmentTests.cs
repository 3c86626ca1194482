using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Topics;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Kafka;

public sealed class ReplicaAssignmentTests
{
    private const KafkaError Invalid = KafkaError.InvalidReplicaAssignment;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task CreateTopics_validates_and_applies_an_assignment(bool isDryRun)
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);

        Assert.Equal((Invalid, -1), await CreateAsync(-1, (0, [7])));
        Assert.Equal((Invalid, -1), await CreateAsync(-1, (0, [1, 1])));
        Assert.Equal((Invalid, -1), await CreateAsync(-1, (0, [])));
        Assert.Equal((Invalid, -1), await CreateAsync(-1, (1, [1])));
        Assert.Equal((Invalid, -1), await CreateAsync(-1, (0, [1]), (0, [1])));
        Assert.Equal((KafkaError.InvalidRequest, -1), await CreateAsync(1, (0, [1])));
        Assert.Equal((KafkaError.InvalidReplicationFactor, -1), await CreateAsync(2));
        Assert.Equal((KafkaError.None, 2), await CreateAsync(-1, (1, [1]), (0, [1])));
        Assert.Equal(isDryRun ? KafkaError.None : KafkaError.TopicAlreadyExists, (await CreateAsync(1)).Error);

        async Task<(KafkaError Error, int Partitions)> CreateAsync(short replicas, params (int Partition, int[] Nodes)[] lists)
        {
            CreateTopicsRequest.Topic topic = new()
            {
                Name = "orders",
                Partitions = -1,
                Replicas = replicas,
                Placements =
                [
                    .. lists.Select(static list => new CreateTopicsRequest.Placement { Partition = list.Partition, Nodes = list.Nodes }),
                ],
            };
            CreateTopicsRequest request = new() { Topics = [topic], IsDryRun = isDryRun };
            CreateTopicsResponse response = await client.AskAsync<CreateTopicsRequest, CreateTopicsResponse>(
                ApiKey.CreateTopics,
                7,
                request
            );
            return (response.Topics[0].Error, response.Topics[0].Partitions);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Speed", "Slow")]
    public async Task CreatePartitions_validates_and_applies_an_assignment(bool isDryRun)
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 1);

        Assert.Equal(Invalid, await AddAsync(total: 3, broker: 1));
        Assert.Equal(Invalid, await AddAsync(total: 2, broker: 7));
        Assert.Equal(KafkaError.None, await AddAsync(total: 2, broker: 1));
        Assert.Equal(isDryRun ? KafkaError.None : KafkaError.InvalidPartitions, await AddAsync(total: 2, broker: 1));

        async Task<KafkaError> AddAsync(int total, int broker)
        {
            CreatePartitionsRequest.Topic topic = new()
            {
                Name = "orders",
                Total = total,
                Placements = [new() { Nodes = [broker] }],
            };
            CreatePartitionsRequest request = new() { Topics = [topic], IsDryRun = isDryRun };
            return (await client.AskAsync<CreatePartitionsRequest, CreatePartitionsResponse>(ApiKey.CreatePartitions, 3, request))
                .Topics[0]
                .Error;
        }
    }
}
