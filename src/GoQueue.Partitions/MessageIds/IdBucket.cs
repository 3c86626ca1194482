using GoQueue.Core;

namespace GoQueue.Partitions.MessageIds;

/// <summary>A time slice of the deduplication window, whose ids expire together.</summary>
/// <param name="Number">An increasing bucket number.</param>
/// <param name="Start">Offset of the state record that began it.</param>
/// <param name="Until">The latest arrival time of its ids, by the leader's clock.</param>
internal readonly record struct IdBucket(int Number, Offset Start, UnixMillis Until);
