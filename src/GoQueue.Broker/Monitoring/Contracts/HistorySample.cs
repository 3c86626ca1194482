using GoQueue.Core;

namespace GoQueue.Broker.Monitoring;

/// <summary>The lag at the end of a sampling interval, and the rates during it.</summary>
/// <param name="Io">Set only in the history of the whole cluster.</param>
public sealed record HistorySample(UnixMillis Time, long Lag, MessageRates Rates, IoSample? Io = null);

/// <summary>Bytes per second and latency percentiles. A percentile is null if the interval had no such operation.</summary>
public sealed record IoSample(double BytesIn, double BytesOut, TimeSpan? PublishP50, TimeSpan? PublishP99, TimeSpan? FlushP99);

/// <summary>Messages per second.</summary>
public readonly record struct MessageRates(float Published, float Acknowledged, float Failed, float DeadLettered)
{
    public MessageRates Plus(MessageRates other) =>
        new(Published + other.Published, Acknowledged + other.Acknowledged, Failed + other.Failed, DeadLettered + other.DeadLettered);

    internal MessageRates DividedBy(float divisor) =>
        new(Published / divisor, Acknowledged / divisor, Failed / divisor, DeadLettered / divisor);
}
