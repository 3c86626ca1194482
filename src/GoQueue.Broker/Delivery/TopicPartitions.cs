using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery;

internal static class TopicPartitions
{
    public static IEnumerable<TopicPartition> PartitionIds(this TopicImage topic) =>
        topic.Partitions.Select(partition => new TopicPartition(topic.Id, partition.Index));

    /// <summary>Returns the name of a topic, or its id if the topic was deleted.</summary>
    public static string NameOf(this MetadataImage image, TopicId topic) =>
        image.TryGetTopic(topic, out TopicImage? found) ? found.Name : topic.ToString();
}
