using GoQueue.Broker.Health;
using GoQueue.Core;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Broker.Tests.Health;

public sealed class QuorumDistanceTests
{
    private static readonly NodeId[] Nodes = [.. Enumerable.Range(0, 5).Select(static i => new NodeId($"n{i}"))];

    private static readonly QuorumStatus Quorum = new()
    {
        Sequence = 1,
        Leader = Nodes[0],
        IsLeader = true,
        Term = 1,
        CommitIndex = 1,
        AppliedIndex = 1,
        Members =
        [
            .. Nodes.Select(static node => new QuorumMemberStatus(
                new(node, Guid.NewGuid(), "localhost", 7000),
                QuorumRole.Voter,
                1,
                null,
                true
            )),
        ],
    };

    private readonly QuorumDistance distance = new(Nodes[0]);

    [Theory]
    [InlineData(new[] { 200, 200, 200, 200 }, 1, 200, 4)]
    [InlineData(new[] { 1, 200, 200, 200 }, 50, 200, 4)]
    [InlineData(new[] { 200, 200, 200, 200 }, 150, 200, 0)]
    [InlineData(new[] { 200, 3, 200, 2 }, 0, 3, 0)]
    [InlineData(new[] { 90, 90, 90, 90 }, 1, 90, 0)]
    public void Only_a_far_controller_has_closer_voters(int[] roundTrips, int others, int own, int closer)
    {
        for (int i = 0; i < 6; i++)
        {
            Assert.Empty(distance.Closer);
            Assert.Equal(TimeSpan.FromMilliseconds(own), Update(roundTrips, others));
        }

        Assert.Equal(closer, distance.Closer.Count);
    }

    [Fact]
    public void An_overload_that_delays_most_calls_changes_nothing()
    {
        for (int i = 1; i < 30; i++)
        {
            Update([.. Enumerable.Repeat(i % 5 == 0 ? 20 : 400, 4)], others: 1);
            Assert.Empty(distance.Closer);
        }
    }

    [Fact]
    public void A_node_that_has_measured_no_majority_reports_no_distance() =>
        Assert.Null(distance.Update(Quorum, static node => node == Nodes[1] ? TimeSpan.Zero : null, Peers(1)));

    /// <summary>The conditions pass through their encoding.</summary>
    private static Dictionary<NodeId, NodeCondition> Peers(int distance)
    {
        using SharedBuffer bytes = (NodeCondition.Sound with { Distance = TimeSpan.FromMilliseconds(distance) }).Encode();
        return Nodes[1..].ToDictionary(static node => node, _ => NodeCondition.Decode(bytes.Span)!);
    }

    private TimeSpan? Update(int[] roundTrips, int others) =>
        distance.Update(Quorum, node => TimeSpan.FromMilliseconds(roundTrips[Array.IndexOf(Nodes, node) - 1]), Peers(others));
}
