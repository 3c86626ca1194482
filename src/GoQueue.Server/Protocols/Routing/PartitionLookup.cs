using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Server.Protocols.Routing;

/// <summary>Resolves a topic name and partition number to a partition.</summary>
internal static class PartitionLookup
{
    /// <summary>Codes: InvalidTopicName, UnknownTopic, UnknownPartition.</summary>
    public static Result<PartitionTarget> Find(ITopicRequests topics, string topic, int partition)
    {
        if (!topics.Describe(topic).TryGet(out TopicImage? image, out Error error))
        {
            return error;
        }

        return IsPartitionOf(image, partition)
            ? new PartitionTarget(image, new TopicPartition(image.Id, new PartitionIndex(partition)))
            : Unknown(image, partition);
    }

    /// <summary>
    /// Like <see cref="Find"/>, for a resuming consumer. Additional codes: LogTruncated if the topic was re-created, InvalidArgument,
    /// MetadataUnavailable.
    /// </summary>
    /// <param name="topicId">The ID of the topic that the consumer has been reading; empty skips the check.</param>
    public static async ValueTask<Result<PartitionTarget>> FindAsync(
        ITopicRequests topics,
        string topic,
        string topicId,
        int partition,
        CancellationToken cancellationToken
    )
    {
        Result<PartitionTarget> target = Find(topics, topic, partition);
        if (topicId.Length == 0 || !target.IsOk)
        {
            return target;
        }

        if (!TopicId.TryParse(topicId, out TopicId known))
        {
            return new Error(ErrorCode.InvalidArgument, "topic_id must be the 32 hexadecimal digits from an earlier response");
        }

        return
            target.Value.Topic.Id == known || (await topics.DescribeAsync(topic, known, cancellationToken)).TryGet(out _, out Error another)
            ? Find(topics, topic, partition)
            : another;
    }

    public static bool IsPartitionOf(TopicImage topic, int partition) => (uint)partition < (uint)topic.Partitions.Count;

    public static Error Unknown(TopicImage topic, int partition) =>
        new(ErrorCode.UnknownPartition, $"topic {topic.Name} has partitions 0 to {topic.Partitions.Count - 1}, not {partition}");
}

/// <summary>A partition and its topic.</summary>
internal readonly record struct PartitionTarget(TopicImage Topic, TopicPartition Partition);
