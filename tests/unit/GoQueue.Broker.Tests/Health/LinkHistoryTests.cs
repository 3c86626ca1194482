using GoQueue.Broker.Health;
using GoQueue.Broker.Tests.Controller;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Policy;
using static GoQueue.Broker.Tests.Controller.TestMembers;

namespace GoQueue.Broker.Tests.Health;

/// <summary>The history is that of node 1 in a cluster of three.</summary>
public sealed class LinkHistoryTests : IDisposable
{
    private readonly TestMembers cluster = Of(3);
    private readonly LinkHistory history = new(new());

    public LinkHistoryTests()
    {
        Change(2, PeerLinkState.Up, 0);
        Change(3, PeerLinkState.Up, 0);
        Assert.Empty(MissingAt(0));
    }

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void A_link_is_missing_while_it_is_down_for_longer_than_a_reconnect()
    {
        Change(2, PeerLinkState.Closed, 10);

        Assert.Empty(MissingAt(10.5));
        Assert.Equal([Node(2)], MissingAt(11));
        Change(2, PeerLinkState.Up, 20);
        Assert.Empty(MissingAt(20));
    }

    [Fact]
    public void A_link_is_flapping_from_its_third_outage_until_it_has_been_up_for_ten_seconds()
    {
        Flap(2, 10, 20);
        Assert.Empty(MissingAt(21));

        Flap(2, 30);

        Assert.Equal([Node(2)], MissingAt(39));
        Assert.Empty(MissingAt(40));
    }

    [Fact]
    public void Outages_count_before_the_metadata_names_the_node()
    {
        LinkHistory restarted = new(new());
        restarted.LinkChanged(new PeerLinkChange(Node(3), Guid.Empty, PeerLinkState.Up), TimeSpan.Zero);
        foreach (PeerLinkState state in Enumerable.Range(0, 6).Select(static i => i % 2 == 0 ? PeerLinkState.Silent : PeerLinkState.Up))
        {
            restarted.LinkChanged(new PeerLinkChange(Node(2), Guid.Empty, state), TimeSpan.Zero);
        }

        Assert.Equal(Node(2), Assert.Single(restarted.FindMissing(cluster.Image, TimeSpan.FromSeconds(1), wasStarved: false)).Node);
    }

    [Fact]
    public void Rare_outages_are_not_flapping()
    {
        Flap(2, 10, 45, 80);

        Assert.Empty(MissingAt(81));
    }

    [Fact]
    public void An_overload_is_not_flapping()
    {
        Flap(2, 10, 20, 30);
        Flap(3, 10, 20, 30);
        Assert.Empty(MissingAt(31));

        Flap(2, 42);
        Assert.Equal([Node(2)], MissingAt(43));
        Assert.Empty(MissingAt(43, wasStarved: true));
    }

    [Fact]
    public void A_node_that_has_restarted_is_not_flapping()
    {
        Flap(2, 10, 20, 30);
        BrokerEpoch before = cluster.Broker(2).Epoch;

        cluster.Kill(2, isNoticed: true);
        cluster.Start(2);
        cluster.Until(() => cluster.Broker(2).Epoch != before, 5000, "the node registers");

        Assert.Empty(MissingAt(31));
    }

    [Fact]
    public void A_condition_keeps_its_links_and_one_of_an_earlier_release_has_none()
    {
        NodeCondition condition = NodeCondition.Sound with { Links = [new LinkReport(Node(1), [(Node(2), new BrokerEpoch(7))])] };
        using SharedBuffer bytes = condition.Encode();
        using SharedBuffer plain = NodeCondition.Sound.Encode();

        LinkReport report = Assert.Single(NodeCondition.Decode(bytes.Span)!.Links);

        Assert.Equal((Node(1), (Node(2), new BrokerEpoch(7))), (report.Node, Assert.Single(report.Missing)));
        Assert.Empty(NodeCondition.Decode(plain.Span[..^(sizeof(int) + sizeof(bool) + sizeof(long))])!.Links);
    }

    private void Change(int node, PeerLinkState state, double seconds) =>
        history.LinkChanged(new PeerLinkChange(Node(node), Guid.Empty, state), TimeSpan.FromSeconds(seconds));

    private void Flap(int node, params int[] ends)
    {
        foreach (int end in ends)
        {
            Change(node, PeerLinkState.Silent, end - 0.1);
            Change(node, PeerLinkState.Up, end);
        }
    }

    private NodeId[] MissingAt(double seconds, bool wasStarved = false) =>
        [.. history.FindMissing(cluster.Image, TimeSpan.FromSeconds(seconds), wasStarved).Select(static link => link.Node)];
}
