using GoQueue.Core;
using GoQueue.Metadata.Policy;
using static GoQueue.Metadata.Tests.Cluster.TestCluster;

namespace GoQueue.Metadata.Tests.Cluster;

/// <summary>Node 0 stops first and leaves the ISR. It returns with node 1, and node 2 stays down.</summary>
public sealed class CleanRestartTests
{
    private readonly TestCluster cluster = Of(3);

    public CleanRestartTests()
    {
        cluster.Create(1, Nodes(0, 1, 2), minInSync: 2);
        cluster.Die(0);
        cluster.StopAll();
    }

    [Fact]
    public void L7_a_cleanly_restarted_replica_leads_once_it_has_a_witness()
    {
        cluster.ComeBack(1, isClean: true);
        Assert.Null(cluster.Partition().Leader);

        cluster.ComeBack(0, isClean: true);

        Assert.Equal(Node(1), cluster.Partition().Leader);
        Assert.Empty(cluster.Image.Events);
    }

    [Fact]
    public void L7_unconfirmed_metadata_delays_the_election_as_after_a_crash()
    {
        cluster.SkipIds();
        cluster.Wait = new ComparisonWait(IsOver: false, IsMetadataUnconfirmed: true, NeedsAllReplicas: true);
        Assert.Null(cluster.Decide(Assert.Single(UnconfirmedMetadataPolicy.Extend([], cluster.Image, cluster.Image))));
        cluster.ComeBack(1, isClean: true);
        cluster.ComeBack(0, isClean: true);
        Assert.Null(cluster.Partition().Leader);

        cluster.Wait = cluster.Wait with { NeedsAllReplicas = false };
        cluster.Settle();

        Assert.Equal(Node(1), cluster.Partition().Leader);
    }

    [Fact]
    public void L7_an_older_copy_waits_even_after_a_further_clean_restart()
    {
        cluster.SkipIds();
        cluster.ComeBack(0, isClean: true);
        cluster.Unfence(cluster.Register(Node(1), previous: new BrokerEpoch(cluster.Epoch(1).Value - 1)));
        cluster.Settle();
        Assert.Null(cluster.Partition().Leader);

        cluster.SkipIds();
        cluster.ComeBack(1, isClean: true);

        Assert.Null(cluster.Partition().Leader);
    }

    [Theory]
    [InlineData(40, -1)]
    [InlineData(100, 70)]
    public void L7_a_current_marker_does_not_excuse_a_short_or_corrupt_log(long end, long damagedAt)
    {
        ReplicaLog sound = new(new Offset(50), new Offset(50), Offset.None, [(LeaderEpoch.Zero, Offset.Zero)]);
        cluster.LogOf = node => node == Node(1) ? new(new Offset(end), Offset.Zero, new Offset(damagedAt), sound.Epochs) : sound;

        cluster.ComeBack(1, isClean: true);
        cluster.ComeBack(0, isClean: true);

        Assert.Null(cluster.Partition().Leader);
    }
}
