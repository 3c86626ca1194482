using GoQueue.Core;
using GoQueue.Metadata.Brokers;

namespace GoQueue.Metadata.Topics;

/// <summary>What the metadata shows about a partition's ability to accept writes.</summary>
public static class CommitAbility
{
    /// <summary>Returns whether the partition has an unfenced leader and its minimum of in-sync replicas.</summary>
    public static bool CanCommit(this MetadataImage image, TopicImage topic, PartitionIndex index)
    {
        PartitionImage partition = topic.Partitions[index.Value];
        return partition.Leader is { } leader
            && partition.InSync.Count >= MinInSync(topic, partition)
            && !(image.TryGetBroker(leader, out BrokerImage? broker) && broker.IsFenced);
    }

    internal static int MinInSync(TopicImage topic, PartitionImage partition) =>
        Math.Min(topic.Settings.MinInSyncReplicas, partition.Replicas.Count);
}
