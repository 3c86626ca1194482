using GoQueue.Core;
using GoQueue.Metadata.Brokers;

namespace GoQueue.Metadata.Topics;

/// <summary>What the metadata shows about a partition's ability to accept writes.</summary>
public static class CommitAbility
{
    /// <summary>
    /// Returns whether the partition has an unfenced leader and its minimum of in-sync replicas. An added partition also needs each ancestor
    /// that has not recorded its split offset yet.
    /// </summary>
    public static bool CanCommit(this MetadataImage image, TopicImage topic, PartitionIndex index)
    {
        PartitionImage partition = topic.Partitions[index.Value];
        bool canCommit = IsServed(image, topic, partition);
        while (canCommit && partition.Origin is { } origin)
        {
            partition = topic.Partitions[origin.Parent.Value];
            canCommit = !origin.End.IsNone || IsServed(image, topic, partition);
        }

        return canCommit;
    }

    internal static int MinInSync(TopicImage topic, PartitionImage partition) =>
        Math.Min(topic.Settings.MinInSyncReplicas, partition.Replicas.Count);

    private static bool IsServed(MetadataImage image, TopicImage topic, PartitionImage partition) =>
        partition.Leader is { } leader
        && partition.InSync.Count >= MinInSync(topic, partition)
        && !(image.TryGetBroker(leader, out BrokerImage? broker) && broker.IsFenced);
}
