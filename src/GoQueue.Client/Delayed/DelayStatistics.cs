using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>Statistics of a topic's delayed messages.</summary>
/// <param name="Pending">The number of pending messages.</param>
/// <param name="Delivered">The total number of messages ever delivered.</param>
/// <param name="LatenessP50">The median delivery lateness since the current partition leaders took over.</param>
/// <param name="LatenessP99">The 99th percentile of the lateness.</param>
/// <param name="LatenessMax">The maximum lateness.</param>
public sealed record DelayStatistics(long Pending, long Delivered, TimeSpan LatenessP50, TimeSpan LatenessP99, TimeSpan LatenessMax)
{
    /// <summary>The partitions that are not counted.</summary>
    public IReadOnlyList<UnavailablePartition> Unavailable { get; init; } = Array.Empty<UnavailablePartition>();
}
