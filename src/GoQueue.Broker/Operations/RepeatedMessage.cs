using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>A message whose id had come before.</summary>
/// <param name="Index">Its place in the batch as it was sent.</param>
/// <param name="Offset">Of the first message with that id.</param>
/// <param name="Timestamp">Largest one of the batch in which that is stored.</param>
public readonly record struct RepeatedMessage(int Index, Offset Offset, UnixMillis Timestamp);
