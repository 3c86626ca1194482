using GoQueue.Core;

namespace GoQueue.Storage.Tiering;

/// <summary>An aborted transaction that overlaps a range: the producer's batches from the first offset to the abort marker.</summary>
/// <param name="Stable">The last stable offset after the marker.</param>
public readonly record struct AbortedRange(ProducerId Producer, Offset First, Offset Marker, Offset Stable);
