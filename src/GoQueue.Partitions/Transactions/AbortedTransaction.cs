using GoQueue.Core;

namespace GoQueue.Partitions.Transactions;

/// <summary>The offset range of an aborted transaction, which read-committed consumers do not see (docs/internals/rules.md RC2).</summary>
/// <param name="First">The offset of its first batch in this partition.</param>
/// <param name="Marker">The abort marker's offset. The producer's batches in between belong to the transaction.</param>
/// <param name="Stable">The last stable offset after the marker. No transaction that ended later has a message below it.</param>
public readonly record struct AbortedTransaction(ProducerId Producer, Offset First, Offset Marker, Offset Stable);
