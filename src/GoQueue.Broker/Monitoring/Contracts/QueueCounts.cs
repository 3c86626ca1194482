namespace GoQueue.Broker.Monitoring;

/// <summary>A group's messages by state.</summary>
/// <param name="Lag">The unsettled messages that the group will receive or is processing.</param>
/// <param name="Ready">The messages that a poll could get now.</param>
/// <param name="ReadyAgeMillis">The longest time for which a message has been ready.</param>
/// <param name="Retrying">The failed messages that wait for their next attempt. Those that are due are also ready.</param>
public readonly record struct QueueCounts(long Lag, long Ready, long ReadyAgeMillis, long InFlight, long Retrying)
{
    /// <summary>The unsettled messages that have failed, including those that are in flight again.</summary>
    public long Failed { get; init; }

    public QueueCounts Plus(QueueCounts other) =>
        new(
            Lag + other.Lag,
            Ready + other.Ready,
            Math.Max(ReadyAgeMillis, other.ReadyAgeMillis),
            InFlight + other.InFlight,
            Retrying + other.Retrying
        )
        {
            Failed = Failed + other.Failed,
        };
}
