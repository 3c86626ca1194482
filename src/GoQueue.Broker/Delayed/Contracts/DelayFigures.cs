namespace GoQueue.Broker.Delayed;

/// <summary>What delayed messages of a topic came to.</summary>
/// <param name="Pending">Those that wait.</param>
/// <param name="Delivered">Those that were delivered, ever.</param>
/// <param name="P50Millis">Half of them were not later than this, since their leaders began. An eighth too much at most.</param>
/// <param name="P99Millis">99 of 100 were not.</param>
/// <param name="MaxMillis">None was.</param>
public readonly record struct DelayFigures(long Pending, long Delivered, long P50Millis, long P99Millis, long MaxMillis);
