using GoQueue.Broker.Health;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Broker.Tests.Health;

public sealed class WithdrawalPolicyTests
{
    [Theory]
    [InlineData(3, 0, true)]
    [InlineData(3, 2, false)]
    [InlineData(2, 0, false)]
    public void Brokers_that_do_not_respond_do_not_keep_a_hung_node_from_withdrawing(int fast, int slow, bool withdraws)
    {
        NodeId[] nodes = [.. Enumerable.Range(0, 6).Select(static i => new NodeId($"n{i}"))];
        MetadataState state = new();
        Endpoint here = new("localhost", 7000);
        for (int i = 0; i < nodes.Length; i++)
        {
            state.Apply(new RegisterBrokerCommand(nodes[i], Guid.NewGuid(), new(here, here, here), null, default), i);
        }

        QuorumStatus quorum = new()
        {
            Sequence = 1,
            Leader = nodes[1],
            IsLeader = false,
            Term = 1,
            CommitIndex = 6,
            AppliedIndex = 6,
            Members =
            [
                .. nodes[..5]
                    .Select(static node => new QuorumMemberStatus(
                        new(node, Guid.NewGuid(), "localhost", 7000),
                        QuorumRole.Voter,
                        6,
                        null,
                        true
                    )),
            ],
        };
        Dictionary<NodeId, NodeCondition> peers = Enumerable
            .Range(1, fast + slow)
            .ToDictionary(i => nodes[i], i => new NodeCondition(TimeSpan.FromSeconds(i <= fast ? 0 : 3), false, false, 0, NodeList.Empty));

        Assert.Equal(withdraws, WithdrawalPolicy.HasHealthierMajority(TimeSpan.FromSeconds(3), peers, state.Image, quorum));
    }
}
