using GoQueue.Broker.Operations;

namespace GoQueue.Kafka.Serving;

/// <summary>A node's disk usage and stored partitions.</summary>
/// <param name="Directory">The data directory.</param>
/// <param name="DiskBytes">The disk size; -1 if unknown.</param>
/// <param name="FreeBytes">The free disk space; -1 if unknown.</param>
public sealed record NodeStorage(string Directory, long DiskBytes, long FreeBytes, IReadOnlyList<HeldPartition> Partitions);
