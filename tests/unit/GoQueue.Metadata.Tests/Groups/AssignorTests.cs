using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Groups.Assigning;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests.Groups;

public sealed class AssignorTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 200)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Sticky_is_balanced_to_within_one_with_the_least_movement(int seed)
    {
        Random random = new(seed);
        int members = random.Next(1, 12);
        Subscriptions all = Subscribe([.. Enumerable.Repeat("a b c", members)], "a", "b", "c");
        Holding[][] before =
        [
            .. Enumerable.Range(0, 3).Select(_ => Enumerable.Range(0, random.Next(1, 20)).Select(_ => Random(random, members)).ToArray()),
        ];

        int[][] target = Assignors.Assign(Assignor.Sticky, all, before);

        int[] loads = [.. Enumerable.Range(0, members).Select(member => target.Sum(topic => topic.Count(owner => owner == member)))];
        Assert.Equal(before.Sum(topic => topic.Length), loads.Sum());
        Assert.InRange(loads.Max() - loads.Min(), 0, 1);

        // Whatever the balanced answer is, members above the larger share have to give, and those below the smaller have to get.
        int[] had =
        [
            .. Enumerable.Range(0, members).Select(member => before.Sum(topic => topic.Count(holding => holding.Member == member))),
        ];
        int free = before.Sum(topic => topic.Count(holding => holding.Member == Subscriptions.Unassigned));
        int mustGive = had.Sum(count => Math.Max(0, count - loads.Max()));
        int mustGet = had.Sum(count => Math.Max(0, loads.Min() - count)) - free;
        Assert.Equal(Math.Max(mustGive, Math.Max(0, mustGet)), Moved(before, target));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Every_assignor_gives_each_partition_to_a_member_that_reads_it_and_stands_by_its_answer(int seed)
    {
        Random random = new(seed);
        string[] subscriptions =
        [
            .. Enumerable.Range(0, random.Next(1, 12)).Select(_ => ((string[])["a", "b", "a b", "b c", "a b c"])[random.Next(5)]),
        ];
        Subscriptions some = Subscribe(subscriptions, "a", "b", "c");
        Holding[][] before =
        [
            .. Enumerable
                .Range(0, 3)
                .Select(_ => Enumerable.Range(0, random.Next(1, 20)).Select(_ => Random(random, subscriptions.Length)).ToArray()),
        ];
        foreach (Assignor assignor in Enum.GetValues<Assignor>())
        {
            int[][] target = Assignors.Assign(assignor, some, before);
            for (int topic = 0; topic < 3; topic++)
            {
                bool isRead = Enumerable.Range(0, subscriptions.Length).Any(member => some.Reads(member, topic));
                Assert.Equal(before[topic].Length, target[topic].Length);
                Assert.All(target[topic], owner => Assert.True(isRead ? some.Reads(owner, topic) : owner == Subscriptions.Unassigned));
            }

            Assert.Equal(target, Assignors.Assign(assignor, some, Holdings(target)));
        }
    }

    [Fact]
    public void Sticky_moves_first_what_is_leaving_anyway()
    {
        Holding[] topic = [new(0, true), new(0, false), new(0, true), new(0, false)];

        Assert.Equal([1, 0, 1, 0], Assignors.Assign(Assignor.Sticky, Subscribe(["a", "a"], "a"), [topic])[0]);
    }

    [Fact]
    public void Range_gives_members_the_same_numbers_of_different_topics()
    {
        int[][] target = Assignors.Assign(Assignor.Range, Subscribe(["a b", "a b", "a b"], "a", "b"), [Free(7), Free(7)]);

        Assert.Equal([0, 0, 0, 1, 1, 2, 2], target[0]);
        Assert.Equal(target[0], target[1]);
        Assert.Equal([0, 1], Assignors.Assign(Assignor.Range, Subscribe(["a", "a", "a"], "a"), [Free(2)])[0]);
    }

    [Fact]
    public void Round_robin_goes_on_from_topic_to_topic_and_passes_over_who_does_not_read()
    {
        int[][] target = Assignors.Assign(Assignor.RoundRobin, Subscribe(["a b", "a", "a b"], "a", "b"), [Free(4), Free(3)]);

        Assert.Equal([0, 1, 2, 0], target[0]);
        Assert.Equal([2, 0, 2], target[1]);
    }

    [Fact]
    public void Single_gives_everything_to_one_and_to_the_next_when_it_is_gone()
    {
        Subscriptions three = Subscribe(["a b", "a b", "b"], "a", "b");

        Assert.Equal(
            [
                [0, 0],
                [0, 0, 0],
            ],
            Assignors.Assign(Assignor.Single, three, [Free(2), Free(3)])
        );
        // who has it keeps it
        Assert.Equal(
            [
                [1, 1],
                [1, 1, 1],
            ],
            Assignors.Assign(
                Assignor.Single,
                three,
                [
                    [new(1, false), new(0, true)],
                    Free(3),
                ]
            )
        );
        Assert.Equal(
            [
                [0, 0],
                [2, 2, 2],
            ],
            Assignors.Assign(Assignor.Single, three, [Free(2), [new(2, false), .. Free(2)]])
        );
        Assert.Equal(
            [
                [Subscriptions.Unassigned, Subscriptions.Unassigned],
            ],
            Assignors.Assign(Assignor.Single, Subscribe(["b"], "a"), [Free(2)])
        );
    }

    [Fact]
    public void A_static_member_that_returns_has_its_old_place()
    {
        Subscriptions before = new(
            [Member(Group(1), 1, "a") with { InstanceId = "x" }, Member(Group(1), 2, "a") with { InstanceId = "y" }],
            ["a"]
        );
        Subscriptions after = new(
            [Member(Group(1), 2, "a") with { InstanceId = "y" }, Member(Group(1), 3, "a") with { InstanceId = "x" }],
            ["a"]
        );

        Assert.Equal(["x", "y"], before.Members.Select(member => member.InstanceId));
        Assert.Equal(["x", "y"], after.Members.Select(member => member.InstanceId));
    }

    private static Subscriptions Subscribe(string[] members, params string[] topics) =>
        new([.. members.Select((names, i) => Member(Group(1), i + 1, names.Split(' ')))], topics);

    private static Holding Random(Random random, int members) =>
        random.Next(4) == 0 ? new(Subscriptions.Unassigned, false) : new(random.Next(members), random.Next(3) == 0);

    private static Holding[] Free(int count) => [.. Enumerable.Repeat(new Holding(Subscriptions.Unassigned, false), count)];

    private static Holding[][] Holdings(int[][] target) =>
        [.. target.Select(topic => topic.Select(owner => new Holding(owner, false)).ToArray())];

    private static int Moved(Holding[][] before, int[][] after) =>
        before
            .Zip(after)
            .Sum(topic =>
                topic
                    .First.Zip(topic.Second)
                    .Count(each => each.First.Member != Subscriptions.Unassigned && each.First.Member != each.Second)
            );
}
