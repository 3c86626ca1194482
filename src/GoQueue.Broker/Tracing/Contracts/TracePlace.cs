using GoQueue.Core;

namespace GoQueue.Broker.Tracing;

/// <summary>Where a message stands, as people name it.</summary>
public readonly record struct TracePlace(string Topic, PartitionIndex Partition, Offset Offset);
