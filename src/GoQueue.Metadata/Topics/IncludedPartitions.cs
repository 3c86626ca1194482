using GoQueue.Core;

namespace GoQueue.Metadata.Topics;

/// <summary>Tells a partial result from one that has no content at all.</summary>
public static class IncludedPartitions
{
    /// <summary>Returns NotLeader if a result lacks every partition of the topic, and null otherwise.</summary>
    public static Error? CheckAnyIncluded(this TopicImage topic, IReadOnlyList<TopicPartition> unavailable) =>
        unavailable.Count(one => one.Topic == topic.Id) < topic.Partitions.Count
            ? null
            : new Error(ErrorCode.NotLeader, $"every partition of topic {topic.Name} is offline or has too few in-sync replicas");
}
