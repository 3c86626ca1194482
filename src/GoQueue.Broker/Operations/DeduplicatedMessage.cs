using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>A message that was deduplicated by its id.</summary>
/// <param name="Index">The message's index in the batch as sent.</param>
/// <param name="Offset">The offset of the original message.</param>
/// <param name="Timestamp">The largest timestamp in the original's batch.</param>
public readonly record struct DeduplicatedMessage(int Index, Offset Offset, UnixMillis Timestamp);
