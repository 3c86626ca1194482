using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <summary>Consecutive offsets that were leased together and have the same history.</summary>
/// <param name="Count">Offsets; every one is a message.</param>
/// <param name="Delivery">Names the delivery; cannot be guessed.</param>
/// <param name="Attempt">1 for the first delivery of these messages to the group.</param>
public readonly record struct LeasedRange(Offset First, int Count, long Delivery, int Attempt);
