using GoQueue.Core;

namespace GoQueue.Broker.Delayed;

/// <summary>A topic's delayed-message statistics.</summary>
/// <param name="Pending">The number of undelivered messages.</param>
/// <param name="Delivered">The total number of delivered messages.</param>
/// <param name="P50Millis">The median lateness measured by the current leaders. Overestimates by at most one eighth.</param>
/// <param name="P99Millis">The 99th percentile of lateness.</param>
/// <param name="MaxMillis">The maximum lateness.</param>
public readonly record struct DelayStats(long Pending, long Delivered, long P50Millis, long P99Millis, long MaxMillis)
{
    /// <summary>The partitions that are not counted.</summary>
    public IReadOnlyList<TopicPartition> Unavailable { get; init; } = [];
}
