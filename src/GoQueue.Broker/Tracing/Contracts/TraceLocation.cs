using GoQueue.Core;

namespace GoQueue.Broker.Tracing;

/// <summary>A message's location: topic name, partition and offset.</summary>
public readonly record struct TraceLocation(string Topic, PartitionIndex Partition, Offset Offset);
