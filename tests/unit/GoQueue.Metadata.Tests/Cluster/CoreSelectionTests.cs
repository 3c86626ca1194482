using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Policy;
using GoQueue.Metadata.Quorum;
using static GoQueue.Metadata.Tests.Cluster.TestCluster;

namespace GoQueue.Metadata.Tests.Cluster;

/// <summary>Node 0 is the controller, and the first five nodes vote. "12" is a missing link between the nodes 1 and 2.</summary>
public sealed class CoreSelectionTests
{
    private readonly CoreSelection selection = new(Node(0));

    [Theory]
    [InlineData(5, "", "", null)]
    [InlineData(5, "41 42 43", "4", null)] // reaches only the controller
    [InlineData(5, "14 24", "4", null)] // only the other ends report
    [InlineData(3, "12", "1", null)] // a bridge
    [InlineData(5, "12 34", "13", null)]
    [InlineData(5, "01", "1", null)] // an equal core does not move the controller
    [InlineData(5, "01 02", "", 3)] // a larger one does
    [InlineData(5, "02 03 13 14 24", "", null)] // a ring has no core
    [InlineData(7, "15 16 25 26 35 36", "56", null)] // the larger set lacks a majority of the voters
    public void The_nodes_outside_the_largest_core_are_cut_off(int nodes, string links, string cutOff, int? successor)
    {
        TestCluster cluster = Of(nodes);

        Update(cluster, links, seconds: 0);
        Assert.Empty(selection.CutOff);
        Assert.Null(selection.Successor);
        Update(cluster, links, seconds: 2);

        Assert.Equal(Parse(cutOff), selection.CutOff);
        Assert.Equal(successor is { } index ? Node(index) : null, selection.Successor?.Node);
    }

    [Fact]
    public void The_first_report_of_a_fault_does_not_blame_a_sound_node()
    {
        TestCluster cluster = Of(5);

        Update(cluster, "14", seconds: 0);
        Update(cluster, "14 24 34", seconds: 1);
        Update(cluster, "14 24 34", seconds: 2);
        Assert.Empty(selection.CutOff);
        Update(cluster, "14 24 34", seconds: 3);

        Assert.Equal(Parse("4"), selection.CutOff);
    }

    [Fact]
    public void The_fenced_end_of_a_link_stays_cut_off_under_a_new_controller()
    {
        TestCluster cluster = Of(3);
        cluster.Apply(new AlterBrokerCommand(Node(2), cluster.Epoch(2), BrokerChange.Fence));

        Update(cluster, "12", seconds: 0);

        Assert.Equal(Parse("2"), selection.CutOff);
    }

    [Fact]
    public void A_repaired_node_serves_immediately_and_gets_its_leaderships_later()
    {
        TestCluster cluster = Of(5);
        Update(cluster, "14 24", seconds: 0);
        Update(cluster, "14 24", seconds: 2);

        Update(cluster, "", seconds: 3);

        Assert.Empty(selection.CutOff);
        Assert.True(selection.IsOnProbation(Node(4), TimeSpan.FromSeconds(31)));
        Assert.False(selection.IsOnProbation(Node(4), TimeSpan.FromSeconds(32)));
    }

    [Fact]
    public void A_node_with_a_full_disk_is_the_one_that_is_cut_off()
    {
        TestCluster cluster = Of(5);

        Update(cluster, "12", seconds: 0, full: "2");
        Update(cluster, "12", seconds: 2, full: "2");

        Assert.Equal(Parse("2"), selection.CutOff);
    }

    [Fact]
    public void A_report_about_an_earlier_registration_is_ignored()
    {
        TestCluster cluster = Of(3);
        LinkReport report = new(Node(1), [(Node(2), cluster.Epoch(2))]);

        cluster.Die(2);
        cluster.ComeBack(2);

        Assert.True(new LinkGraph(cluster.Image, [report]).IsComplete);
    }

    [Fact]
    public void The_search_ends_in_a_large_cluster_with_many_missing_links()
    {
        TestCluster cluster = Of(200);
        LinkReport[] pairs =
        [
            .. Enumerable.Range(0, 100).Select(i => new LinkReport(Node(2 * i), [(Node((2 * i) + 1), cluster.Epoch((2 * i) + 1))])),
        ];

        NodeList? core = new LinkGraph(cluster.Image, pairs).FindCore(
            Nodes([.. Enumerable.Range(0, 200)]),
            static _ => 1,
            static _ => true
        );

        Assert.Equal(100, core?.Count);
    }

    [Fact]
    public void A_cut_off_leader_hands_over_and_keeps_only_the_partitions_that_no_other_replica_can_lead()
    {
        TestCluster cluster = Of(3);
        cluster.Create(1, Nodes(2, 0, 1), minInSync: 2);
        cluster.Create(2, Nodes(2), minInSync: 1);
        ClusterView view = new(cluster.Image, static broker => broker.Node == Node(2)) { Running = Nodes(0, 1, 2) };

        PartitionChange? replicated = PartitionPolicy.Next(cluster.Topic(1), cluster.Partition(1), view);

        Assert.Equal((Node(0), Nodes(0, 1)), (replicated?.Leader, replicated?.InSync));
        Assert.Null(PartitionPolicy.Next(cluster.Topic(2), cluster.Partition(2), view));
    }

    private static NodeList Parse(string digits) => Nodes([.. digits.Select(static digit => digit - '0')]);

    private void Update(TestCluster cluster, string links, int seconds, string full = "")
    {
        LinkReport[] reports =
        [
            .. links
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(link => new LinkReport(Node(link[0] - '0'), [(Node(link[1] - '0'), cluster.Epoch(link[1] - '0'))])),
        ];
        QuorumStatus quorum = VoterZoneTests.Quorum(cluster, voters: 5);
        NodeList all = NodeList.From(cluster.Image.Brokers.Select(static broker => broker.Node));
        selection.Update(cluster.Image, quorum, new LinkGraph(cluster.Image, reports), all, Parse(full), TimeSpan.FromSeconds(seconds));
    }
}
