using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <summary>What a purge removes from one partition.</summary>
/// <param name="Before">The messages that were published or scheduled below this offset are purged.</param>
public readonly record struct PurgedPartition(PartitionIndex Partition, Offset Before, long Messages, long DelayedMessages);
