using GoQueue.Core;

namespace GoQueue.Replication;

/// <summary>Records that a leader advanced the high watermark.</summary>
/// <param name="View">The leader epoch and ISR at that time.</param>
/// <param name="End">The offset below which all records were counted as committed.</param>
internal readonly record struct CommitCount(PartitionView View, Offset End);
