using GoQueue.Core;

namespace GoQueue.Metadata.Brokers;

/// <summary>The last eligible replica of a partition, on a disk that another one has replaced.</summary>
/// <param name="Disk">The incarnation of the replaced disk.</param>
/// <param name="Epoch">The partition's leader epoch after the loss. While it is current, the disk has every committed record.</param>
public sealed record LostReplica(TopicPartition Partition, Guid Disk, LeaderEpoch Epoch);
