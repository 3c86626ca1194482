using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Metadata.Groups;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;
using static GoQueue.Server.Tests.Kafka.KafkaGroupRequests;

namespace GoQueue.Server.Tests.Kafka;

public sealed class KafkaMembershipTests
{
    [Fact]
    public async Task A_classic_member_receives_a_topic_that_is_created_later()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0", "groups.initial-rebalance-delay=0s"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("other", partitions: 1);
        JoinGroupResponse empty = await client.JoinAsync([]);
        JoinGroupResponse joined = await client.JoinAsync(["late", "*"], empty.MemberId); // the native wildcard is not a topic name
        Assert.Equal((KafkaError.None, KafkaError.None), (empty.Error, joined.Error));
        await client.SyncAsync(joined);

        await node.CreateTopicAsync("late", partitions: 2);

        await Eventually.TrueAsync(
            async () => (await client.HeartbeatAsync(joined)).Error == KafkaError.RebalanceInProgress,
            "a rebalance starts"
        );
        SyncGroupResponse synced = await client.SyncAsync(
            await client.JoinAsync(["late", "*"], joined.MemberId),
            (joined.MemberId, AssignmentOf("late", 0, 1))
        );
        Assert.Equal(ResponseWriter.Pack(new Assignment { Topics = [new() { Name = "late", Partitions = [0, 1] }] }), synced.Partitions);
        Assert.Equal(300_000, GroupOf(node).Members[0].Profile!.RebalanceTimeoutMillis);
    }

    [Fact]
    public async Task A_version_0_member_gets_an_id_and_a_topic_that_is_created_later()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0", "groups.initial-rebalance-delay=0s"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        Assert.Equal(KafkaError.InvalidRequest, (await client.SubscribeAsync(string.Empty, ["late"])).Error);
        ConsumerGroupHeartbeatResponse joined = await client.SubscribeAsync(string.Empty, ["late"], version: 0);
        Assert.Equal(KafkaError.None, joined.Error);

        await node.CreateTopicAsync("late", partitions: 2);

        await Eventually.TrueAsync(async () => (await client.HeartbeatAsync(joined)).CountPartitions() == 2, "the topic is assigned");
        Assert.Equal("test", Assert.Single((await client.DescribeConsumerGroupAsync()).Members).ClientId);
    }

    [Fact]
    public async Task A_revoked_partition_that_the_member_never_received_moves_without_a_timeout()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0", "groups.initial-rebalance-delay=0s"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        using KafkaWire other = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        ConsumerGroupHeartbeatResponse first = await client.SubscribeAsync("first", ["late"]);
        await node.CreateTopicAsync("late", partitions: 2);
        await Eventually.TrueAsync(() => GroupOf(node).Topics.Count == 1, "the topic is assigned");

        ConsumerGroupHeartbeatResponse second = await other.SubscribeAsync("second", ["late"]);

        await Eventually.TrueAsync(
            async () =>
            {
                (first, second) = (await client.HeartbeatAsync(first), await other.HeartbeatAsync(second));
                return first.CountPartitions() == 1 && second.CountPartitions() == 1;
            },
            "each member has one partition"
        );
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData("consumer", "cooperative-sticky")]
    [InlineData("connect", "sessioned")]
    public async Task A_classic_group_is_described_as_its_member_joined(string type, string protocol)
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0", "groups.initial-rebalance-delay=0s"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await client.SyncAsync(await client.JoinAsync(["orders"], type: type, protocol: protocol));

        DescribeGroupsResponse described = await client.AskAsync<DescribeGroupsRequest, DescribeGroupsResponse>(
            ApiKey.DescribeGroups,
            5,
            new() { Groups = [Group] }
        );
        ListGroupsResponse listed = await client.AskAsync<ListGroupsRequest, ListGroupsResponse>(ApiKey.ListGroups, 5, new());

        DescribeGroupsResponse.Group group = described.Groups[0];
        Assert.Equal((type, protocol, "test"), (group.ProtocolType, group.Protocol, Assert.Single(group.Members).ClientId));
        Assert.Equal(type, Assert.Single(listed.Groups).ProtocolType);
        Assert.Equal(KafkaError.GroupIdNotFound, (await client.DescribeConsumerGroupAsync()).Error);
    }

    [Theory]
    [InlineData("range")]
    [InlineData("custom")]
    [Trait("Speed", "Slow")]
    public async Task A_new_static_member_fences_the_running_one(string protocol)
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0", "groups.initial-rebalance-delay=0s"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        using KafkaWire successor = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 2);
        JoinGroupResponse old = await client.JoinAsync(["orders"], protocol: protocol);
        byte[] assignment = AssignmentOf("orders", 0, 1);
        await client.SyncAsync(old, (old.MemberId, assignment));

        Task<JoinGroupResponse> joining = JoinSuccessorAsync();

        KafkaError error = KafkaError.None;
        await Eventually.TrueAsync(async () => (error = (await client.HeartbeatAsync(old)).Error) != KafkaError.None, "a heartbeat fails");
        Assert.Equal(KafkaError.FencedInstanceId, error);
        Assert.Equal(KafkaError.FencedInstanceId, (await client.SyncAsync(old)).Error);
        Assert.Equal(KafkaError.FencedInstanceId, (await client.JoinAsync(["orders"], old.MemberId, protocol: protocol)).Error);
        SyncGroupResponse synced = await successor.SyncAsync(await joining);
        Assert.Equal(KafkaError.None, synced.Error);
        Assert.Equal(assignment, synced.Partitions);
        Assert.Equal((old.Generation, true), ((await joining).Generation, (await joining).IsAssigned));
        Assert.Equal(KafkaError.FencedInstanceId, await client.CommitAsync(1, (old.MemberId, old.Generation), instance: "pod"));

        async Task<JoinGroupResponse> JoinSuccessorAsync() => await successor.JoinAsync(["orders"], protocol: protocol);
    }

    [Fact]
    public async Task Classic_members_share_one_generation_and_their_leader_assigns()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0", "groups.initial-rebalance-delay=0s"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 2);
        using KafkaWire other = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        JoinGroupResponse first = await client.JoinAsync(["orders"]);
        await client.SyncAsync(first, (first.MemberId, AssignmentOf("orders", 0, 1)));
        Assert.Equal(KafkaError.InconsistentGroupProtocol, (await other.JoinAsync(["orders"], protocol: "sticky", instance: "b")).Error);
        Assert.Equal(KafkaError.None, (await client.HeartbeatAsync(first)).Error);

        Task<JoinGroupResponse> joining = JoinFollowerAsync(string.Empty);
        await Eventually.TrueAsync(
            async () => (await client.HeartbeatAsync(first)).Error == KafkaError.RebalanceInProgress,
            "a rebalance starts"
        );
        Assert.Equal(KafkaError.None, await client.CommitAsync(1, (first.MemberId, first.Generation)));
        (JoinGroupResponse leader, JoinGroupResponse follower) = (await client.JoinAsync(["orders"], first.MemberId), await joining);

        Assert.Equal(
            (leader.Generation, first.MemberId, 2, 0),
            (follower.Generation, follower.Leader, leader.Members.Length, follower.Members.Length)
        );
        Assert.Equal(KafkaError.IllegalGeneration, await client.CommitAsync(2, (first.MemberId, first.Generation)));
        Assert.Equal(KafkaError.RebalanceInProgress, await client.CommitAsync(2, (leader.MemberId, leader.Generation)));
        Assert.Equal(KafkaError.UnknownMemberId, await client.CommitAsync(2));
        Assert.StartsWith("b-", follower.MemberId, StringComparison.Ordinal);
        await client.SyncAsync(leader, (follower.MemberId, AssignmentOf("orders", 0, 1)));
        Assert.Equal(AssignmentOf("orders", 0, 1), (await other.SyncAsync(follower)).Partitions);
        Assert.Equal(leader.Generation, (await JoinFollowerAsync(follower.MemberId)).Generation);

        async Task<JoinGroupResponse> JoinFollowerAsync(string member) => await other.JoinAsync(["orders"], member, instance: "b");
    }

    [Fact]
    public async Task The_broker_assigns_only_while_a_member_uses_another_protocol()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0", "groups.initial-rebalance-delay=0s"]);
        using KafkaWire client = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        await node.CreateTopicAsync("orders", partitions: 2);
        using KafkaWire other = await KafkaWire.ConnectAsync(node.Host.Addresses.Kafka!);
        JoinGroupResponse classic = await client.JoinAsync(["orders"]);
        await client.SyncAsync(classic, (classic.MemberId, AssignmentOf("orders", 0, 1)));

        ConsumerGroupHeartbeatResponse newer = await other.SubscribeAsync("newer", ["orders"]);
        Assert.Equal((0, KafkaError.RebalanceInProgress), (newer.CountPartitions(), (await client.HeartbeatAsync(classic)).Error));
        classic = await client.JoinAsync(["orders"], classic.MemberId);
        Assert.Equal(AssignmentOf("orders", 0), (await client.SyncAsync(classic)).Partitions);
        await Eventually.TrueAsync(async () => (await other.HeartbeatAsync(newer)).CountPartitions() == 1, "a partition moves");

        await other.SubscribeAsync("newer", null, epoch: -1);
        Assert.Equal(KafkaError.RebalanceInProgress, (await client.HeartbeatAsync(classic)).Error);
        Assert.Equal(classic.MemberId, (await client.JoinAsync(["orders"], classic.MemberId)).Leader);
    }

    private static GroupImage GroupOf(TestNode node) => node.Host.Services.GetRequiredService<BrokerPorts>().Image.FindGroup(Group).Value;
}
