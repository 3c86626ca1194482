using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Groups.Assigning;
using GoQueue.Metadata.Policy;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests.Groups;

public sealed class RebalancePlanTests
{
    private static readonly GroupId Billing = Group(1);

    private readonly MetadataState state = StateAfter(Create(1, "a", partitions: 6), Create(2, "b", partitions: 3));
    private int position = 2;

    [Fact]
    public void Only_partitions_that_move_pause()
    {
        Begin(Assignor.Sticky);
        Step(Joined("a"));
        Assert.Equal(6, Now.PartitionsOf(1).Assigned.Count);
        Step(Joined("a"));

        Assert.Equal((3, 3), (Now.PartitionsOf(1).Assigned.Count, Now.PartitionsOf(1).Revoked.Count));
        Assert.Empty(Now.PartitionsOf(2).Assigned);
        Assert.Null(Next(MembershipChange.None));

        Step(new MembershipChange { Released = Now.PartitionsOf(1).Revoked.ToHashSet() });

        Assert.Equal((3, 3), (Now.PartitionsOf(1).Assigned.Count, Now.PartitionsOf(2).Assigned.Count));
        Assert.Equal($"member {new MemberId(Billing, 2)} joined", Now.LastRebalance);
        Assert.False(Now.IsRebalancing);
    }

    /// <summary>Whoever moves its positions meanwhile has nobody beside it.</summary>
    [Fact]
    public void A_paused_group_gives_out_no_partitions_before_it_is_resumed()
    {
        Begin(Assignor.Sticky);
        Step(Joined("a"));
        Apply(new AlterGroupCommand(Billing, GroupChange.Pause, Created));
        Step(Leaves(1));
        Step(Joined("a"));
        Assert.Empty(Now.PartitionsOf(2).Assigned);

        Apply(new AlterGroupCommand(Billing, GroupChange.Resume, Created));
        Step(MembershipChange.None);
        Assert.Equal(6, Now.PartitionsOf(2).Assigned.Count);
    }

    [Fact]
    public void What_was_to_go_to_a_member_that_left_stays_where_it_is()
    {
        Begin(Assignor.Sticky);
        Step(Joined("a"));
        Step(Joined("a"));
        Step(Leaves(2));

        Assert.Equal(6, Now.PartitionsOf(1).Assigned.Count);
        Assert.Equal($"member {new MemberId(Billing, 2)} left", Now.LastRebalance);
    }

    [Fact]
    public void Topics_that_come_grow_and_go_trigger_an_assignment_and_a_change_of_leader_does_not()
    {
        Begin(Assignor.Sticky);
        Step(Joined("a", "later"));
        Apply(
            new AlterPartitionsCommand([
                new PartitionChange
                {
                    Partition = new(Id(1), new(0)),
                    Expected = new(0),
                    Leader = null,
                    InSync = NodeList.Of(Node),
                },
            ])
        );
        Assert.Null(Next(MembershipChange.None));

        Apply(Create(3, "later", partitions: 1));
        Step(MembershipChange.None);
        Assert.Equal((7, "topic later was created"), (Now.PartitionsOf(1).Assigned.Count, Now.LastRebalance));

        Grow(Id(1), 4);
        Step(MembershipChange.None);
        Assert.Equal((11, "topic a got partitions 6 to 9"), (Now.PartitionsOf(1).Assigned.Count, Now.LastRebalance));

        Apply(new DeleteTopicCommand(Id(1)));
        Step(MembershipChange.None);
        Assert.Equal((1, "topic a was deleted"), (Now.PartitionsOf(1).Assigned.Count, Now.LastRebalance));
    }

    [Fact]
    public void G8_a_pattern_stands_for_the_topics_there_are_at_any_time()
    {
        Begin(Assignor.Sticky);
        Step(Joined("orders-*"));
        Assert.Empty(Now.PartitionsOf(1).Assigned);

        Apply(Create(3, "orders-eu", partitions: 2));
        Apply(Create(4, "orders-eu.dlq", partitions: 2));
        Apply(Create(5, "invoices", partitions: 2));
        Step(MembershipChange.None);
        Assert.Equal((2, "topic orders-eu was created"), (Now.PartitionsOf(1).Assigned.Count, Now.LastRebalance));

        Apply(new DeleteTopicCommand(Id(3)));
        Step(MembershipChange.None);
        Assert.Empty(Now.PartitionsOf(1).Assigned);
    }

    [Theory]
    [InlineData(Assignor.Sticky)]
    [InlineData(Assignor.Range)]
    [InlineData(Assignor.RoundRobin)]
    public void A_static_member_that_returns_gets_its_partitions_back_and_nobody_else_notices(Assignor assignor)
    {
        Begin(assignor);
        Step(new MembershipChange { Joined = [New(1, "a") with { InstanceId = "x" }, New(2, "a") with { InstanceId = "y" }] });
        IReadOnlyList<TopicPartition> had = Now.PartitionsOf(1).Assigned;
        IReadOnlyList<TopicPartition> other = Now.PartitionsOf(2).Assigned;
        int epoch = Now.OwnerOf(had[0]).Epoch;

        Step(
            new MembershipChange
            {
                Left = new Dictionary<int, string> { [1] = "left" },
                Joined = [New(3, "a") with { InstanceId = "x" }],
                Successors = new Dictionary<int, int> { [1] = 3 },
            }
        );

        Assert.Equal(had, Now.PartitionsOf(3).Assigned);
        Assert.Equal(other, Now.PartitionsOf(2).Assigned);
        Assert.True(Now.OwnerOf(had[0]).Epoch > epoch);
        Assert.Equal("static member x returned", Now.LastRebalance);
    }

    /// <summary>
    /// Members come, go, and give back what they are asked for at random moments; topics grow. Whatever happens, a partition goes to a new
    /// owner only when the old one is gone or gave it back, and once it is quiet everybody has an equal share.
    /// </summary>
    [Theory]
    [InlineData(Assignor.Sticky)]
    [InlineData(Assignor.Range)]
    [InlineData(Assignor.RoundRobin)]
    [Trait("Speed", "Scaled")]
    public void A_partition_never_has_two_owners_and_everything_settles(Assignor assignor)
    {
        for (int seed = 1; seed <= Iterations.Of(30); seed++)
        {
            RebalancePlanTests run = new();
            run.RunHistory(assignor, new Random(seed));
        }
    }

    [Fact]
    public void Ten_thousand_members_and_partitions_take_one_small_command()
    {
        Apply(Create(3, "big", partitions: 10_000));
        Begin(Assignor.Sticky);
        RebalanceGroupCommand command = Next(
            new MembershipChange { Joined = [.. Enumerable.Range(1, 10_000).Select(number => New(number, "big"))] }
        )!;
        Apply(command);

        Assert.InRange(Encoded(command).Length, 1, 560_000);
        Assert.All(Now.Members, member => Assert.Single(Now.PartitionsOf(member.Id.Number).Assigned));
    }

    private GroupImage Now =>
        state.Image.TryGetGroup(Billing, out GroupImage? group) ? group : throw new InvalidOperationException("the group is gone");

    private void RunHistory(Assignor assignor, Random random)
    {
        Begin(assignor);
        Dictionary<TopicPartition, int> readers = []; // who reads what, as the members see it
        for (int step = 0; step < 60; step++)
        {
            int[] members = [.. Now.Members.Select(member => member.Id.Number)];
            Dictionary<int, string> left = members.Where(_ => random.Next(8) == 0).ToDictionary(number => number, _ => "left");
            HashSet<TopicPartition> released =
            [
                .. members.SelectMany(number => Now.PartitionsOf(number).Revoked).Where(_ => random.Next(2) == 0),
            ];
            MemberImage[] joined =
            [
                .. Enumerable.Range(Now.NextMember, random.Next(3)).Select(number => New(number, random.Next(3) == 0 ? ["a"] : ["a", "b"])),
            ];
            foreach (
                TopicPartition gone in readers
                    .Where(each => left.ContainsKey(each.Value) || released.Contains(each.Key))
                    .Select(each => each.Key)
                    .ToList()
            )
            {
                readers.Remove(gone);
            }

            if (random.Next(15) == 0)
            {
                Grow(Id(1), 1);
            }

            Take(
                new MembershipChange
                {
                    Left = left,
                    Joined = joined,
                    Released = released,
                },
                readers
            );
        }

        Step(Joined("a", "b"));
        for (int round = 0; Now.IsRebalancing && round < 3; round++)
        {
            Take(
                new MembershipChange
                {
                    Released = Now.Members.SelectMany(member => Now.PartitionsOf(member.Id.Number).Revoked).ToHashSet(),
                },
                null
            );
        }

        Assert.False(Now.IsRebalancing);
        Assert.Null(Next(MembershipChange.None));
    }

    private void Take(MembershipChange change, Dictionary<TopicPartition, int>? readers)
    {
        if (Next(change) is not { } command)
        {
            return;
        }

        Apply(command);
        foreach (MemberImage member in readers is null ? [] : Now.Members)
        {
            foreach (TopicPartition partition in Now.PartitionsOf(member.Id.Number).Assigned)
            {
                Assert.Equal(member.Id.Number, readers!.GetValueOrDefault(partition, member.Id.Number));
                readers![partition] = member.Id.Number;
            }
        }
    }

    private void Begin(Assignor assignor) =>
        Apply(new CreateGroupCommand(Billing, "billing", GroupType.Exclusive, assignor, GroupStart.Earliest, Created));

    private MembershipChange Joined(params string[] topics) => new() { Joined = [New(Now.NextMember, topics)] };

    private static MembershipChange Leaves(int number) => new() { Left = new Dictionary<int, string> { [number] = "left" } };

    private static MemberImage New(int number, params string[] topics) => Member(Billing, number, topics);

    private RebalanceGroupCommand? Next(MembershipChange change) => RebalancePlan.Next(state.Image, Now, change, Created);

    private void Step(MembershipChange change) => Apply(Next(change) ?? throw new InvalidOperationException("nothing is planned"));

    private void Grow(TopicId topic, int count)
    {
        Assert.True(state.Image.TryGetTopic(topic, out TopicImage? image));
        (IReadOnlyList<HashRange> added, IReadOnlyList<NarrowedRange> narrowed) = PartitionSplits.Split(image.Partitions, count);
        Apply(
            new AddPartitionsCommand(
                topic,
                image.Version,
                narrowed,
                [.. added.Select((keys, i) => PartitionImage.New(new PartitionIndex(image.Partitions.Count + i), keys, NodeList.Of(Node)))]
            )
        );
    }

    private void Apply(MetadataCommand command) => Assert.Null(state.Apply(command, position++).Error);
}
