using GoQueue.Broker.Replication;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.PartitionLoops;

/// <content>Propagates broker changes to partitions whose own metadata is unchanged.</content>
internal sealed partial class PartitionTable
{
    /// <summary>
    /// Refreshes the view of every replicated partition whose leader is this node, because registrations and fencing decide who may join
    /// the ISR and with which broker epoch. Includes partitions blocked by a full disk, which would otherwise start leading with stale
    /// fencing state.
    /// </summary>
    private void ApplyBrokerChanges(MetadataImage before, MetadataImage image, List<Task> work)
    {
        foreach (PartitionLoop loop in InOrder())
        {
            bool isShown =
                image.TryGetTopic(loop.Partition.Topic, out TopicImage? topic)
                && before.TryGetTopic(topic.Id, out TopicImage? known)
                && ReferenceEquals(known, topic);
            if (
                isShown
                && topic!.Partitions[loop.Partition.Partition.Value] is { Replicas.Count: > 1 } partition
                && partition.Leader == options.Node
            )
            {
                work.Add(loop.ApplyAsync(PartitionViews.Of(image, topic, partition), null));
            }
        }
    }
}
