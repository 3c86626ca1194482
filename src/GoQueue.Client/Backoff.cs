namespace GoQueue.Client;

/// <summary>Capped exponential backoff with jitter: each delay is randomized between 50% and 100% to spread out clients.</summary>
internal static class Backoff
{
    /// <param name="failures">The number of failed attempts, at least 1.</param>
    public static TimeSpan After(int failures, GoQueueClientOptions options)
    {
        double doubled = options.RetryBackoff.Ticks * Math.Pow(2, Math.Clamp(failures - 1, 0, 40));
        double ceiling = Math.Min(doubled, options.RetryBackoffMax.Ticks);
        return TimeSpan.FromTicks((long)(ceiling * (0.5 + (Random.Shared.NextDouble() / 2))));
    }
}
