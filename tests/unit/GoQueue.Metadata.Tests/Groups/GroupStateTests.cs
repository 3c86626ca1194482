using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests.Groups;

public sealed class GroupStateTests
{
    private static readonly GroupId Billing = Group(1);

    private readonly MetadataState state = StateAfter(Create(1, "a", partitions: 2), Create(2, "b", partitions: 1));
    private int position = 2;

    [Fact]
    public void A_partition_goes_from_one_member_to_another_by_way_of_a_revocation()
    {
        CreateBilling();
        Rebalance([], [Member(Billing, 1, "a"), Member(Billing, 2, "a")], new OwnerChange(0, 1), new OwnerChange(1, 1));
        PartitionOwner before = Owner(1);
        Rebalance([], [], new OwnerChange(1, OwnerChange.Revoke));

        Assert.Equal((1, before.Epoch, true), (Owner(1).Member, Owner(1).Epoch, Owner(1).IsRevoked));
        Assert.Equal([Part(0)], Now.PartitionsOf(1).Assigned);
        Assert.Equal([Part(1)], Now.PartitionsOf(1).Revoked);
        Assert.Empty(Now.PartitionsOf(2).Assigned);
        Assert.True(Now.IsRebalancing);

        Rebalance([], [], new OwnerChange(1, 2));

        Assert.Equal((2, Now.Epoch, false), (Owner(1).Member, Owner(1).Epoch, Owner(1).IsRevoked));
        Assert.True(Owner(1).Epoch > before.Epoch);
        Assert.Equal([Part(1)], Now.PartitionsOf(2).Assigned);
        Assert.False(Now.IsRebalancing);
    }

    [Fact]
    public void What_a_member_had_belongs_to_nobody_once_it_left()
    {
        CreateBilling();
        Rebalance([], [Member(Billing, 1, "a"), Member(Billing, 2, "a")], new OwnerChange(0, 1), new OwnerChange(1, 2));
        Rebalance([1], []);

        Assert.Equal((true, 2), (Owner(0).IsUnassigned, Owner(1).Member));
        Assert.True(Now.IsRebalancing);
        Assert.Equal(ErrorCode.FencedMember, Now.FindMember(new MemberId(Billing, 1).ToString()).Error.Code);

        Rebalance([2], []);

        Assert.Empty(Now.Topics);
        Assert.False(Now.IsRebalancing);
    }

    [Fact]
    public void A_change_based_on_another_version_is_refused()
    {
        CreateBilling();
        long version = Now.Version;
        Rebalance([], [Member(Billing, 1, "a")]);

        MetadataOutcome outcome = Apply(new RebalanceGroupCommand(Billing, version, Created, "x", [], [Member(Billing, 2, "a")], []));

        Assert.Equal(ErrorCode.PreconditionFailed, outcome.Error?.Code);
        Assert.Single(Now.Members);
    }

    [Fact]
    public void A_change_that_counts_on_a_deleted_topic_or_on_more_partitions_is_refused()
    {
        CreateBilling();
        RebalanceGroupCommand command = new(Billing, Now.Version, Created, "x", [], [Member(Billing, 1, "a")], [new(Id(1), "a", 3, [])]);

        Assert.Equal(ErrorCode.PreconditionFailed, Apply(command).Error?.Code);
        Assert.Null(Apply(new DeleteTopicCommand(Id(1))).Error);
        Assert.Equal(ErrorCode.PreconditionFailed, Apply(command with { Topics = [new(Id(1), "a", 2, [])] }).Error?.Code);
        Assert.Null(Apply(command with { Topics = [new(Id(1), "a", 0, [])] }).Error);
    }

    [Fact]
    public void A_member_number_is_never_given_out_twice()
    {
        CreateBilling();
        Rebalance([], [Member(Billing, 5, "a")]);
        Rebalance([5], []);

        Assert.Equal(6, Now.NextMember);
        Assert.Equal(ErrorCode.PreconditionFailed, Propose([], [Member(Billing, 5, "a")]).Error?.Code);
        Assert.Null(Propose([], [Member(Billing, 6, "a")]).Error);
    }

    [Fact]
    public void Two_members_with_one_instance_id_are_refused_unless_one_takes_the_place_of_the_other()
    {
        CreateBilling();
        Rebalance([], [Member(Billing, 1, "a") with { InstanceId = "worker" }], new OwnerChange(0, 1));

        Assert.Equal(ErrorCode.DuplicateInstance, Propose([], [Member(Billing, 2, "a") with { InstanceId = "worker" }]).Error?.Code);
        Assert.Null(Propose([1], [Member(Billing, 2, "a") with { InstanceId = "worker" }], new OwnerChange(0, 2)).Error);
        Assert.Equal(2, Owner(0).Member);
    }

    [Theory]
    [InlineData(0, 7)] // no such member
    [InlineData(1, OwnerChange.Revoke)] // from nobody
    public void An_owner_that_cannot_be_is_refused(int partition, int member)
    {
        CreateBilling();
        Rebalance([], [Member(Billing, 1, "a")], new OwnerChange(0, 1));

        Assert.Equal(ErrorCode.PreconditionFailed, Propose([], [], new OwnerChange(partition, member)).Error?.Code);
    }

    [Fact]
    public void Members_of_a_shared_group_have_every_partition_of_their_topics()
    {
        Assert.Null(
            Apply(new CreateGroupCommand(Billing, "billing", GroupType.Shared, Assignor.Sticky, GroupStart.Earliest, Created)).Error
        );
        Assert.Null(
            Apply(
                new RebalanceGroupCommand(
                    Billing,
                    Now.Version,
                    Created,
                    "x",
                    [],
                    [Member(Billing, 1, "a"), Member(Billing, 2, "a", "b")],
                    [new(Id(1), "a", 2, []), new(Id(2), "b", 1, [])]
                )
            ).Error
        );

        Assert.Equal([Part(0), Part(1)], Now.PartitionsOf(1).Assigned);
        Assert.Equal([Part(0), Part(1), new(Id(2), new(0))], Now.PartitionsOf(2).Assigned);
        Assert.False(Now.IsRebalancing);
        Assert.Equal(ErrorCode.PreconditionFailed, Propose([], [], new OwnerChange(0, 1)).Error?.Code);
    }

    [Fact]
    public void Groups_whose_names_differ_only_in_case_are_one_mistake()
    {
        CreateBilling();

        Error refused = Apply(
            new CreateGroupCommand(Group(2), "Billing", GroupType.Shared, Assignor.Sticky, GroupStart.Earliest, Created)
        ).Error!.Value;
        Error unknown = state.Image.FindGroup("BILLING").Error;

        Assert.Contains(
            "Billing cannot be used, because a group's name differs from it only in case",
            refused.Detail,
            StringComparison.Ordinal
        );
        Assert.Equal(ErrorCode.InvalidGroupName, unknown.Code);
        Assert.Contains("only in case", unknown.Detail, StringComparison.Ordinal);
        Assert.DoesNotContain("billing", unknown.Detail, StringComparison.Ordinal);
        Assert.Equal(ErrorCode.UnknownGroup, state.Image.FindGroup("other").Error.Code);
        Assert.Equal(ErrorCode.InvalidGroupName, state.Image.FindGroup("a/b").Error.Code);
    }

    [Fact]
    public void A_group_is_deleted_when_nobody_is_in_it_and_nothing_changed_since()
    {
        CreateBilling();
        long version = Now.Version;
        Rebalance([], [Member(Billing, 1, "a")]);
        Assert.Equal(ErrorCode.GroupNotEmpty, Apply(new DeleteGroupCommand(Billing, Now.Version)).Error?.Code);
        Rebalance([1], []);
        Assert.Equal(ErrorCode.PreconditionFailed, Apply(new DeleteGroupCommand(Billing, version)).Error?.Code);

        Assert.Null(Apply(new DeleteGroupCommand(Billing, Now.Version)).Error);

        Assert.Empty(state.Image.Groups);
        Assert.False(state.Image.TryGetGroup(Billing, out _));
        Assert.Equal(ErrorCode.UnknownGroup, Apply(new AlterGroupCommand(Billing, GroupChange.Pause, Created)).Error?.Code);
    }

    [Fact]
    public void Who_follows_sees_the_groups_that_changed_once_and_in_order()
    {
        CreateBilling();
        Assert.Null(Apply(new CreateGroupCommand(Group(2), "jobs", GroupType.Shared, Assignor.Sticky, GroupStart.Earliest, Created)).Error);
        long seen = state.Image.Version;
        Assert.Null(Apply(new AlterGroupCommand(Group(2), GroupChange.Pause, Created)).Error);
        Assert.Null(Apply(new AlterGroupCommand(Group(2), GroupChange.Pause, Created)).Error);
        Rebalance([], [Member(Billing, 1, "a")]);

        Assert.Equal(["jobs", "billing"], state.Image.GroupsChangedSince(seen).Select(group => group.Name));
        Assert.Equal(["billing", "jobs"], state.Image.Groups.Select(group => group.Name));
    }

    [Theory]
    [InlineData("m-3-000000", true)]
    [InlineData("m-03-000000", false)]
    [InlineData("m-3-000001", false)]
    [InlineData("M-3-000000", false)]
    [InlineData("m-0-000000", false)]
    [InlineData("m--3-000000", false)]
    [InlineData("m-99999999999-000000", false)]
    [InlineData("", false)]
    [InlineData(null, false)]
    public void Only_the_text_of_a_member_of_this_group_is_its_id(string? text, bool isFine)
    {
        Assert.Equal(isFine, MemberId.TryParse(Billing, text, out MemberId id));
        Assert.Equal(isFine, id == new MemberId(Billing, 3));
    }

    private GroupImage Now =>
        state.Image.TryGetGroup(Billing, out GroupImage? group) ? group : throw new InvalidOperationException("the group is gone");

    private static TopicPartition Part(int index) => new(Id(1), new PartitionIndex(index));

    private PartitionOwner Owner(int partition) => Now.OwnerOf(Part(partition));

    private void CreateBilling() =>
        Assert.Null(
            Apply(new CreateGroupCommand(Billing, "billing", GroupType.Exclusive, Assignor.Sticky, GroupStart.Earliest, Created)).Error
        );

    private void Rebalance(int[] left, MemberImage[] joined, params OwnerChange[] changes) =>
        Assert.Null(Propose(left, joined, changes).Error);

    private MetadataOutcome Propose(int[] left, MemberImage[] joined, params OwnerChange[] changes) =>
        Apply(new RebalanceGroupCommand(Billing, Now.Version, Created, "a test", left, joined, [new(Id(1), "a", 2, changes)]));

    private MetadataOutcome Apply(MetadataCommand command)
    {
        MetadataOutcome outcome = state.Apply(command, position++);
        Assert.True(MetadataState.ReadSnapshot(state.Snapshot()).IsOk);
        return outcome;
    }
}
