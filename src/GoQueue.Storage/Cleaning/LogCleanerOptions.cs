using GoQueue.Core;

namespace GoQueue.Storage;

/// <summary>How a log is compacted.</summary>
public sealed record LogCleanerOptions
{
    /// <summary>The fraction of sealed bytes that must be uncompacted before a pass starts. Default 0.5, as in Kafka.</summary>
    public double MinDirtyRatio { get; init; } = 0.5;

    /// <summary>A segment is not compacted until its last append is this old, in ms. Default 0.</summary>
    public long MinLagMillis { get; init; }

    /// <summary>A pass starts at any dirty ratio once a dirty segment's first append is this old, in ms. Default: unlimited.</summary>
    public long MaxLagMillis { get; init; } = long.MaxValue;

    /// <summary>
    /// The maximum time between the first and the last append of segments that are merged, in ms. A segment expires with its last append,
    /// so repeated merging would keep old records from expiring. Default: unlimited.
    /// </summary>
    public long MaxMergeSpanMillis { get; init; } = long.MaxValue;

    /// <summary>How long a tombstone is kept after the first pass that covered it, in ms. Default 24 hours, as in Kafka.</summary>
    public long TombstoneMillis { get; init; } = 24L * 60 * 60 * 1000;

    /// <summary>
    /// Decides, by key and offset, whether a tombstone stays after its retention. Such a tombstone causes no further pass. Default: none.
    /// </summary>
    public Func<ReadOnlySpan<byte>, Offset, bool>? HoldsTombstone { get; init; }

    /// <summary>From this offset on, the end of its TTL does not remove a record. Default: none.</summary>
    public Offset? KeepsExpiredFrom { get; init; }

    /// <summary>
    /// How long a producer's last batch is kept once compaction has emptied it, in ms from the segment's last append. Default 7 days, well
    /// beyond the expiry of idle producers.
    /// </summary>
    public long EmptyBatchMillis { get; init; } = 7L * 24 * 60 * 60 * 1000;

    /// <summary>Keys held in memory in one pass, up to 48 bytes each; with more keys it takes several passes. Default 500,000.</summary>
    public int MaxKeys { get; init; } = 500_000;

    /// <summary>Producers whose last batch is remembered in one pass; beyond it every empty batch stays. Default 100,000.</summary>
    public int MaxProducers { get; init; } = 100_000;
}
