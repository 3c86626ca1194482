using GoQueue.Core;

namespace GoQueue.Partitions.Producers;

/// <summary>The state of an idempotent or transactional producer in one partition.</summary>
/// <param name="LastSequence">The sequence number of the last message; -1 if the next batch starts at 0.</param>
/// <param name="LastTimestamp">The largest timestamp of the last batch or marker.</param>
public readonly record struct ProducerStatus(ProducerId Id, short Epoch, int LastSequence, UnixMillis LastTimestamp);
