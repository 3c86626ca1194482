using GoQueue.Cli.Cluster;
using GoQueue.Contracts.V1;
using ClusterNode = GoQueue.Contracts.V1.Broker;

namespace GoQueue.Cli.Tests.Cluster;

public sealed class StopSafetyTests
{
    [Theory]
    [InlineData("n1,n2,n3", "n1,n2,n3", 2, false)]
    [InlineData("n1,n2,n3", "n1,n3", 2, true)] // n3 alone would refuse acks all
    [InlineData("n1,n2,n3", "n2,n3", 2, false)] // it has fallen behind itself: nobody needs it
    [InlineData("n1,n2", "n1,n2", 2, false)] // two replicas cannot spare one and keep two: waiting would not help
    [InlineData("n1,n2", "n1", 1, true)] // nobody else could lead
    [InlineData("n1", "n1", 1, false)] // its only replica
    [InlineData("n2,n3", "n2", 1, false)] // not here
    public void A_partition_suffers_when_the_others_are_too_few(string replicas, string inSync, int minInSync, bool expected)
    {
        PartitionStatus partition = new() { Topic = "orders", MinInSync = minInSync };
        partition.Replicas.AddRange(replicas.Split(','));
        partition.InSync.AddRange(inSync.Split(','));
        Assert.Equal(expected, StopSafety.WouldBecomeUnavailable(partition, "n1"));
    }

    [Theory]
    [InlineData("+++", true)]
    [InlineData("++-", false)] // n1 and n2 decide; without n1 nobody does
    [InlineData("-++", true)] // n1 is down already
    [InlineData("++", true)] // two voters can never spare one
    [InlineData("+", true)]
    [InlineData("+++--", false)]
    [InlineData("++++-", true)]
    public void The_other_voters_have_to_be_a_majority(string online, bool expected)
    {
        List<ClusterNode> brokers =
        [
            .. online.Select(
                (state, i) =>
                    new ClusterNode
                    {
                        Node = $"n{i + 1}",
                        State = state == '+' ? BrokerState.Online : BrokerState.Fenced,
                        QuorumRole = QuorumRole.Voter,
                    }
            ),
        ];
        brokers.Add(
            new ClusterNode
            {
                Node = "n9",
                State = BrokerState.Online,
                QuorumRole = QuorumRole.Learner,
            }
        );
        Assert.Equal(expected, StopSafety.QuorumHolds(brokers, "n1"));
    }

    [Theory]
    [InlineData("+++", null)]
    [InlineData("-++", null)]
    [InlineData("++-", "n3")]
    [InlineData("++-++", null)]
    [InlineData("+-", null)]
    public void A_voter_that_is_not_caught_up_does_not_count(string voters, string? missing)
    {
        Quorum quorum = new();
        quorum.Members.AddRange(
            voters.Select(
                (state, i) =>
                    new QuorumMember
                    {
                        Node = $"n{i + 1}",
                        Role = QuorumRole.Voter,
                        CaughtUp = state == '+',
                    }
            )
        );

        Assert.Equal(missing, StopSafety.FindMissingVote(quorum, "n1"));
    }
}
