using GoQueue.Core;
using GoQueue.Metadata.Policy;
using GoQueue.Metadata.Topics;
using static GoQueue.Metadata.Tests.Cluster.TestCluster;

namespace GoQueue.Metadata.Tests.Cluster;

public sealed class FullDiskTests
{
    [Theory]
    [InlineData(2, 0)]
    [InlineData(3, 6)]
    public void A_full_node_gets_new_replicas_only_if_too_few_others_exist_and_leads_none(int replicas, int expected)
    {
        IReadOnlyList<PartitionImage> placed = Placement.Place(Of(3).Image, 0, Placement.EqualRanges(6), replicas, 0, full: Nodes(0)).Value;

        Assert.Equal(expected, placed.Count(static partition => partition.Replicas.Contains(Node(0))));
        Assert.DoesNotContain(placed, static partition => partition.Leader == Node(0));
    }

    [Fact]
    public void Keyless_messages_are_spread_evenly_over_the_partitions_with_disk_space()
    {
        TestCluster cluster = Of(4);
        NodeList[] replicas = [Nodes(0, 1, 2), Nodes(1, 0, 2), Nodes(2, 0, 3), Nodes(2, 1, 3)];
        TopicSettings settings = TopicSettings.Default with { ReplicationFactor = 3, MinInSyncReplicas = 2 };
        cluster.Apply(new Commands.CreateTopicCommand(Sample.Id(1), "orders", settings, PartitionLayout.Equal(replicas), Sample.Created));
        WritablePartitions writable = new(cluster.Image, Nodes(0, 3));

        int[] chosen = [.. Enumerable.Range(0, 40).Select(turn => writable.ChoosePartition(cluster.Topic(), (uint)turn).Value)];

        Assert.Equal([(1, 20), (3, 20)], chosen.CountBy(static index => index).Select(static one => (one.Key, one.Value)).Order());
    }
}
