using System.Buffers;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Encoding;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Tests.Groups;

/// <summary>Members with a profile. Every request goes through a node that is not the coordinator.</summary>
public sealed class MemberProfileTests : IDisposable
{
    private const string Group = "billing";

    private static readonly MemberProfile Profile = new()
    {
        ClientId = "é",
        ProtocolType = "c",
        Protocols = ["p"],
        RebalanceTimeoutMillis = 20_000,
        AllowsTakeover = true,
        TopicRegex = "r",
        NamedTopics = ["a"],
    };

    private readonly GroupNodes nodes = new(3, new GroupOptions { RebalanceTimeout = TimeSpan.FromSeconds(2) });

    public MemberProfileTests() => nodes.Create("a", 2);

    private static JoinRequest Request =>
        GroupNodes.Request(Group, "a") with
        {
            Profile = Profile,
            SessionTimeout = TimeSpan.FromMinutes(5),
        };

    private int Remote => (nodes.CoordinatorOf(Group) % 3) + 1;

    public void Dispose() => nodes.Dispose();

    [Fact]
    public void A_profile_is_encoded_as_documented_and_survives_the_log_and_a_snapshot()
    {
        GroupNodes.Ok(Join(Request));
        (ArrayBufferWriter<byte> session, ArrayBufferWriter<byte> command, ArrayBufferWriter<byte> snapshot) = (new(), new(), new());

        session.WriteMemberSession(nodes.Group(Group).Members[0]);
        MetadataCommandCodec.Encode(nodes.Rebalances.First(), command);
        nodes.Metadata.State.WriteSnapshot(snapshot);

        Assert.Equal(
            "400493e0" + "00000002c3a9" + "0000000163" + "000000010000000170" + "00004e20" + "0100" + "0000000172" + "000000010000000161",
            Convert.ToHexStringLower(session.WrittenSpan)
        );
        RebalanceGroupCommand decoded = Assert.IsType<RebalanceGroupCommand>(MetadataCommandCodec.Decode(command.WrittenSpan).Value);
        Assert.Equal(FormatLevel.Two, CommandLevel.Of(decoded));
        Assert.Equivalent(Profile, decoded.Joined[0].Profile);
        Assert.Equivalent(Profile, MetadataState.ReadSnapshot(snapshot.WrittenSpan).Value.Image.Groups[0].Members[0].Profile);
    }

    [Fact]
    public void A_member_joins_without_its_profile_at_format_level_1()
    {
        using GroupNodes old = new(3, level: FormatLevel.One);

        GroupNodes.Ok(old.Context.Await(() => old[Remote].JoinAsync(Request with { AllowsUnknownTopics = true }, CancellationToken.None)));

        Assert.Null(old.Group(Group).Members[0].Profile);
        Assert.Equal(FormatLevel.One, old.Image.Level);
    }

    [Fact]
    public void The_rebalance_timeout_of_a_member_applies_after_a_coordinator_failover()
    {
        string slow = GroupNodes.Ok(Join(Request)).Member;
        int coordinator = nodes.CoordinatorOf(Group);
        GroupNodes.Ok(Join(Request));
        nodes.Kill(coordinator);
        nodes.Fence(coordinator);

        nodes.Context.For(TimeSpan.FromSeconds(19));

        Assert.True(nodes.Group(Group).FindMember(slow).IsOk);
        nodes.Until(() => !nodes.Group(Group).FindMember(slow).IsOk, 3000, "the member is evicted");
    }

    [Fact]
    public void A_live_static_member_without_a_profile_is_not_replaced()
    {
        Consumer native = new(nodes, Remote, Group) { InstanceId = "pod" };
        native.Begin("a");
        nodes.Until(() => native.Owned.Count == 2, 3000, "the member owns both partitions");

        Assert.Equal(ErrorCode.DuplicateInstance, Join(Request with { InstanceId = "pod" }).Error.Code);
        Assert.Empty(native.Fenced);
    }

    [Fact]
    public void A_subscription_change_moves_no_partition_that_the_member_has_not_released()
    {
        GroupNodes.Ok(Join(Request with { JoinId = "first" }));
        GroupNodes.Ok(Join(Request));
        nodes.Create("b", 2);

        GroupNodes.Ok(Join(Request with { JoinId = "first", Topics = ["a", "b"] }));

        nodes.Until(() => nodes.Group(Group).PartitionsOf(3).Revoked.Count == 2, 3000, "both partitions of the first topic are revoked");
        Assert.Empty(nodes.Group(Group).PartitionsOf(2).Assigned);
    }

    private Result<Membership> Join(JoinRequest request) =>
        nodes.Context.Await(() => nodes[Remote].JoinAsync(request, CancellationToken.None));
}
