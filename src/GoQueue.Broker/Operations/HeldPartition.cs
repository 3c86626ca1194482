using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>A replica that a node has on its disk.</summary>
/// <param name="SizeBytes">The log size.</param>
/// <param name="LagRecords">The number of records known to be committed that this replica lacks.</param>
public readonly record struct HeldPartition(TopicPartition Partition, long SizeBytes, long LagRecords);
