using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Kafka;

/// <summary>Groups whose members assign, in the newest versions of the requests, which Java's clients use.</summary>
public sealed class MembersAssignTests
{
    private const string Group = "totals";

    /// <summary>
    /// As Kafka Streams does: it subscribes to a topic that its leader has yet to make, and names a strategy that the broker does not have.
    /// </summary>
    [Fact]
    public async Task A_consumer_with_a_strategy_of_its_own_leads_and_commits_what_it_gave_itself()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0", "groups.initial-rebalance-delay=0s"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        byte[] subscription = ResponseWriter.Pack(new Subscription { Topics = ["later"], Data = [1, 2, 3] });

        JoinGroupResponse drawn = await JoinAsync(string.Empty);
        JoinGroupResponse joined = await JoinAsync(drawn.MemberId);

        Assert.Equal((KafkaError.MemberIdRequired, KafkaError.None), (drawn.Error, joined.Error));
        Assert.Equal(
            ("consumer", "stream", joined.MemberId, false),
            (joined.ProtocolType, joined.Protocol, joined.Leader, joined.IsAssigned)
        );
        Assert.Equal(subscription, Assert.Single(joined.Members).Metadata);

        await node.CreateTopicAsync("later", partitions: 2);
        byte[] share = ResponseWriter.Pack(
            new Assignment { Topics = [new Assignment.Topic { Name = "later", Partitions = [1] }], Data = [4, 5] }
        );
        SyncGroupResponse synced = await client.AskAsync<SyncGroupRequest, SyncGroupResponse>(
            ApiKey.SyncGroup,
            5,
            new SyncGroupRequest
            {
                Group = Group,
                Generation = joined.Generation,
                MemberId = joined.MemberId,
                ProtocolType = "consumer",
                Protocol = "stream",
                Assignments = [new SyncGroupRequest.Assignment { MemberId = joined.MemberId, Partitions = share }],
            }
        );

        Assert.Equal(share, synced.Partitions);
        Assert.Equal((KafkaError.None, KafkaError.None), (await CommitAsync(0), await CommitAsync(1)));
        Assert.Equal(
            (KafkaError.None, KafkaError.IllegalGeneration),
            (await BeatAsync(joined.Generation), await BeatAsync(joined.Generation - 1))
        );

        Task<JoinGroupResponse> JoinAsync(string member) =>
            client.AskAsync<JoinGroupRequest, JoinGroupResponse>(
                ApiKey.JoinGroup,
                9,
                new JoinGroupRequest
                {
                    Group = Group,
                    SessionMillis = 45_000,
                    RebalanceMillis = int.MaxValue,
                    MemberId = member,
                    ProtocolType = "consumer",
                    Offers = [new JoinGroupRequest.Offer { Name = "stream", Metadata = subscription }],
                }
            );

        async Task<KafkaError> BeatAsync(int generation) =>
            (
                await client.AskAsync<HeartbeatRequest, HeartbeatResponse>(
                    ApiKey.Heartbeat,
                    4,
                    new HeartbeatRequest
                    {
                        Group = Group,
                        Generation = generation,
                        MemberId = joined.MemberId,
                    }
                )
            ).Error;

        async Task<KafkaError> CommitAsync(int partition) => (
                await client.AskAsync<OffsetCommitRequest, OffsetCommitResponse>(
                    ApiKey.OffsetCommit,
                    8,
                    new OffsetCommitRequest
                    {
                        Group = Group,
                        Generation = joined.Generation,
                        MemberId = joined.MemberId,
                        Topics =
                        [
                            new OffsetCommitRequest.Topic
                            {
                                Name = "later",
                                Partitions = [new OffsetCommitRequest.Partition { Index = partition, Offset = 0 }],
                            },
                        ],
                    }
                )
            ).Topics[0].Partitions[0].Error;
    }
}
