using GoQueue.Core;

namespace GoQueue.Partitions.Producers;

/// <summary>States that all records below the offset were appended by this time, on the leader's clock.</summary>
internal readonly record struct TimeMark(Offset Offset, UnixMillis Time);
