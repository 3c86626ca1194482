using GoQueue.Core;
using GoQueue.Metadata.Policy;
using GoQueue.Metadata.Quorum;
using static GoQueue.Metadata.Tests.Cluster.TestCluster;

namespace GoQueue.Metadata.Tests.Cluster;

/// <summary>Each letter is the rack of one node. The first nodes are the initial voters, and the first node leads.</summary>
public sealed class VoterZoneTests
{
    [Fact]
    public void A_reassignment_spreads_the_partitions_that_the_loss_of_a_rack_would_stop()
    {
        TestCluster cluster = Of(6, "a", "a", "a", "b", "b", "c");
        cluster.Create(1, Nodes(0, 1, 2), minInSync: 2, partitions: 3);
        cluster.Create(2, Nodes(0, 3, 5), minInSync: 2);

        IReadOnlyList<ReplicaMove> moves = ReassignmentPlan.Balance(cluster.Image, [cluster.Topic(1).Name]).Value;

        Assert.Equal(3, ReplicaZones.CountCrowded(cluster.Image));
        Assert.Equal(
            ["abc", "abc", "abc"],
            moves.Select(move => string.Concat(move.To.Select(node => cluster.Image.Brokers.Single(one => one.Node == node).Rack).Order()))
        );
    }

    [Theory]
    [InlineData("aaabbcc", 5, "aabbc")]
    [InlineData("aaabbbccc", 5, "aabbc")]
    [InlineData("aaaaabc", 5, "aaabc")]
    [InlineData("aabc", 3, "abc")]
    [InlineData("aaabbc", 3, "aabbc")]
    [InlineData("abc", 3, "abc")]
    [InlineData("aab", 3, "aab")]
    public void Votes_move_until_the_racks_are_as_even_as_they_can_be(string racks, int voters, string expected)
    {
        TestCluster cluster = Of(racks.Length, [.. racks.Select(static rack => $"{rack}")]);
        QuorumStatus status = Quorum(cluster, voters);
        for (
            int steps = 0;
            QuorumPolicy.Next(status, cluster.View, new Dictionary<NodeId, Guid>(), TimeSpan.FromSeconds(3)) is { } step;
            steps++
        )
        {
            Assert.InRange(steps, 0, 10);
            (QuorumMember changed, QuorumRole role) = step is QuorumStep.Promote promotion
                ? (promotion.Member, QuorumRole.Voter)
                : (Assert.IsType<QuorumStep.Demote>(step).Member, QuorumRole.Learner);
            status = status with
            {
                Members = [.. status.Members.Select(member => member.Member == changed ? member with { Role = role } : member)],
            };
        }

        Assert.Equal(expected, string.Concat(racks.Where((_, node) => status.Members[node].Role == QuorumRole.Voter).Order()));
    }

    [Theory]
    [InlineData("aab", "a")]
    [InlineData("aaabc", "a")]
    [InlineData("abc", null)]
    [InlineData("aabbc", null)]
    [InlineData("aaa", null)]
    public void A_rack_is_critical_if_the_others_have_no_majority(string racks, string? expected)
    {
        TestCluster cluster = Of(racks.Length, [.. racks.Select(static rack => $"{rack}")]);

        Assert.Equal(expected, new VoterZones(Quorum(cluster, racks.Length), cluster.Image).CriticalRack);
    }

    internal static QuorumStatus Quorum(TestCluster cluster, int voters) =>
        new()
        {
            Sequence = 1,
            Leader = Node(0),
            IsLeader = true,
            Term = 1,
            CommitIndex = 9,
            AppliedIndex = 9,
            Members =
            [
                .. cluster.Image.Brokers.Select(
                    (broker, index) =>
                        new QuorumMemberStatus(
                            new QuorumMember(broker.Node, broker.Incarnation, "host", 7000),
                            index < voters ? QuorumRole.Voter : QuorumRole.Learner,
                            9,
                            TimeSpan.Zero,
                            true
                        )
                ),
            ],
        };
}
