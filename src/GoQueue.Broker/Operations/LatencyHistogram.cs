namespace GoQueue.Broker.Operations;

/// <summary>A lock-free histogram with four buckets per doubling, from a microsecond to about a minute.</summary>
internal sealed class LatencyHistogram
{
    public const int Buckets = 26 * BucketsPerDoubling;

    private const int BucketsPerDoubling = 4;

    private readonly long[] counts = new long[Buckets];

    public void Record(TimeSpan latency) =>
        Interlocked.Increment(
            ref counts[Math.Min(Buckets - 1, (int)(Math.Log2(Math.Max(1, latency.TotalMicroseconds)) * BucketsPerDoubling))]
        );

    public long[] ToArray() => [.. counts];

    /// <summary>Returns the midpoint of the bucket that contains the quantile, or null if all buckets are empty.</summary>
    public static TimeSpan? Quantile(long[] counts, double quantile)
    {
        long remaining = (long)Math.Ceiling(counts.Sum() * quantile);
        for (int bucket = 0; remaining > 0; bucket++)
        {
            remaining -= counts[bucket];
            if (remaining <= 0)
            {
                return TimeSpan.FromMicroseconds(Math.Pow(2, (bucket + 0.5) / BucketsPerDoubling));
            }
        }

        return null;
    }
}
