using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Events;
using GoQueue.Metadata.Snapshots;
using GoQueue.Metadata.Topics;
using static GoQueue.Metadata.Tests.Cluster.TestCluster;

namespace GoQueue.Metadata.Tests.Cluster;

public sealed class LostReplicaTests
{
    private readonly TestCluster cluster = Of(2);

    [Theory]
    [InlineData(new[] { 2, 1 }, true)]
    [InlineData(new[] { 2, 2, 3, 1 }, true)]
    [InlineData(new[] { 2, 1, 2, 1 }, true)]
    [InlineData(new[] { 2, 3, 2 }, false)]
    [InlineData(new[] { 2, 1, 2 }, false)]
    public void Only_the_disk_that_had_the_last_replica_leads_again(int[] disks, bool leads)
    {
        cluster.Create(1, Nodes(0), minInSync: 1);

        Array.ForEach(disks, Boot);

        Assert.Equal(leads ? Node(0) : null, cluster.Partition().Leader);
        Assert.Equal(leads, cluster.Broker(0).LostReplicas.IsEmpty);
        Assert.Empty(LossRules.Uncleared(cluster.Image));
    }

    [Fact]
    public void A_disk_does_not_lead_again_after_another_leader()
    {
        cluster.Create(1, Nodes(0), minInSync: 1);
        Boot(2);
        Assert.Null(cluster.Decide(cluster.Change(Node(0), Nodes(0), ElectionKind.Forced)));

        Boot(1);
        Assert.Null(cluster.Partition().Leader);

        Boot(2);
        Assert.Equal(Node(0), cluster.Partition().Leader);
    }

    [Fact]
    public void A_disk_that_was_not_the_last_replica_does_not_lead()
    {
        cluster.Create(1, Nodes(0, 1), minInSync: 1);
        Boot(2);
        cluster.Die(1);
        cluster.ComeBack(1, disk: 2);

        Boot(1);
        Assert.Null(cluster.Partition().Leader);

        cluster.Die(1);
        cluster.ComeBack(1);
        Assert.Equal(Node(1), cluster.Partition().Leader);
    }

    [Fact]
    public void A_deleted_topic_gets_its_replica_back()
    {
        cluster.Create(1, Nodes(0), minInSync: 1);
        cluster.Apply(new DeleteTopicCommand(cluster.Topic().Id) { At = new(1), KeptUntil = new(2) });
        Boot(2);
        Assert.Empty(Assert.Single(cluster.Image.DeletedTopics.All).Topic.Partitions[0].InSync);

        Boot(1);

        Assert.Equal(Nodes(0), Assert.Single(cluster.Image.DeletedTopics.All).Topic.Partitions[0].InSync);
    }

    [Fact]
    public void A_snapshot_keeps_the_lost_replicas()
    {
        cluster.Create(1, Nodes(0), minInSync: 1);
        Boot(2);
        ArrayBufferWriter<byte> bytes = new();

        MetadataSnapshotCodec.Write(cluster.Image, bytes);

        Assert.Equal(
            Assert.Single(cluster.Broker(0).LostReplicas),
            Assert.Single(MetadataSnapshotCodec.Read(bytes.WrittenSpan).Value.Brokers[0].LostReplicas)
        );
    }

    [Fact]
    public void Nothing_is_recorded_below_format_level_6()
    {
        TestCluster old = new();
        old.Apply(new FormClusterCommand("old") { Level = FormatLevel.Five });
        old.Start(Node(0));
        old.Create(1, Nodes(0), minInSync: 1);
        old.Die(0);

        old.ComeBack(0, disk: 2);

        Assert.Empty(old.Partition().InSync);
        Assert.Empty(old.Broker(0).LostReplicas);
    }

    private void Boot(int disk)
    {
        cluster.Die(0);
        cluster.ComeBack(0, disk);
    }
}
