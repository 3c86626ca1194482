using GoQueue.Core;

namespace GoQueue.Metadata.Policy;

/// <summary>One partition's entry in a reassignment plan.</summary>
/// <param name="TopicName">The topic name, for display.</param>
/// <param name="From">The current target replicas, in order of preference.</param>
/// <param name="To">The new target replicas, in order of preference.</param>
public sealed record ReplicaMove(TopicPartition Partition, string TopicName, NodeList From, NodeList To)
{
    /// <summary>The number of new replicas that must copy data; 0 if replicas are only reordered or removed.</summary>
    public int AddedCount => To.Without(From).Count;
}
