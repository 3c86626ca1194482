using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>A replica that a node has on its disk.</summary>
/// <param name="SizeBytes">Of its log.</param>
/// <param name="LagRecords">What is committed, as far as this node knows, and not here yet.</param>
public readonly record struct HeldPartition(TopicPartition Partition, long SizeBytes, long LagRecords);
