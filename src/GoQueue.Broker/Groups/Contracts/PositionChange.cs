using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <param name="From">None when the group had no position there.</param>
public readonly record struct PositionChange(PartitionIndex Partition, Offset From, Offset To);
