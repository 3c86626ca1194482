using GoQueue.Core;

namespace GoQueue.Partitions.MessageIds;

/// <summary>The original message stored for an id.</summary>
/// <param name="Timestamp">The largest timestamp in its stored batch.</param>
public readonly record struct KnownMessage(Offset Offset, UnixMillis Timestamp);
