using GoQueue.Broker.Operations;

namespace GoQueue.Kafka.Serving;

/// <summary>The disk of a node and what it holds there.</summary>
/// <param name="Directory">Its data directory.</param>
/// <param name="DiskBytes">Size of the disk; -1 when the system does not say.</param>
/// <param name="FreeBytes">What is free on it; -1 when the system does not say.</param>
public sealed record NodeStorage(string Directory, long DiskBytes, long FreeBytes, IReadOnlyList<HeldPartition> Partitions);
