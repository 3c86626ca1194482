using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;
using static GoQueue.Server.Tests.Kafka.KafkaGroupRequests;

namespace GoQueue.Server.Tests.Kafka;

/// <summary>Static members that use the consumer protocol.</summary>
public sealed class StaticMemberTests : IAsyncLifetime
{
    private TestNode node = null!;
    private KafkaWire client = null!;

    public async Task InitializeAsync()
    {
        node = await TestNode.StartAsync(["kafka-port=0"]);
        client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders");
    }

    public async Task DisposeAsync()
    {
        client.Dispose();
        await node.DisposeAsync();
    }

    [Theory]
    [InlineData(-1, 0)]
    [InlineData(-2, 1)]
    public async Task Only_a_temporary_leave_keeps_the_member(int epoch, int members)
    {
        await HeartbeatAsync(0);
        Assert.Equal(KafkaError.None, (await HeartbeatAsync(epoch)).Error);
        Assert.Equal(members, (await client.DescribeConsumerGroupAsync()).Members.Length);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_administrator_removes_a_member_by_its_instance_id()
    {
        await HeartbeatAsync(0);
        ConsumerGroupDescribeResponse.Member member = Assert.Single((await client.DescribeConsumerGroupAsync()).Members);
        Assert.Equal(("own-id", "/127.0.0.1"), (member.Id, member.Host));

        LeaveGroupResponse left = await client.AskAsync<LeaveGroupRequest, LeaveGroupResponse>(
            ApiKey.LeaveGroup,
            4,
            new() { Group = Group, Members = [new() { Id = "", InstanceId = "pod" }] }
        );
        Assert.Equal(KafkaError.None, left.Members[0].Error);
        Assert.Empty((await client.DescribeConsumerGroupAsync()).Members);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_lower_commit_takes_effect()
    {
        await node.PublishAsync("orders", """{"value":"a"}""");
        ConsumerGroupHeartbeatResponse joined = await HeartbeatAsync(0);
        await Eventually.TrueAsync(
            async () => (joined = await client.HeartbeatAsync(joined)).CountPartitions() == 1,
            "the member has the partition"
        );
        foreach (long offset in new[] { 1, 0 })
        {
            Assert.Equal(KafkaError.None, await client.CommitAsync(offset, ("own-id", joined.Epoch)));
            Assert.Equal(offset, (await client.CommittedAsync()).Offset);
        }
    }

    private Task<ConsumerGroupHeartbeatResponse> HeartbeatAsync(int epoch) =>
        client.AskAsync<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(
            ApiKey.ConsumerGroupHeartbeat,
            1,
            new()
            {
                Group = Group,
                MemberId = "own-id",
                InstanceId = "pod",
                Epoch = epoch,
                RebalanceMillis = 30_000,
                Topics = ["orders"],
            }
        );
}
