using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Policies;

/// <summary>
/// Computes the redelivery backoff from the topic's settings and the failure count. Jitter spreads out messages that failed together.
/// </summary>
internal static class RetryBackoff
{
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(1);
    private const int MinFinalBackoffMillis = 1000;
    private const int MaxDoublings = 20;

    /// <param name="failures">1 or more.</param>
    public static TimeSpan After(TopicSettings topic, int failures, Offset message) =>
        After(topic, topic.RetryBackoffMillis, failures, message);

    /// <summary>
    /// Returns the backoff for a message that could not be dead-lettered. Enforces a minimum, to avoid a redelivery loop on topics without
    /// backoff.
    /// </summary>
    public static TimeSpan AfterLast(TopicSettings topic, int failures, Offset message) =>
        After(topic, Math.Max(topic.RetryBackoffMillis, MinFinalBackoffMillis), failures, message);

    /// <summary>Returns a jitter from 0 to 0.2. It is deterministic, so a retried request computes the same value.</summary>
    public static double SpreadOf(int failures, Offset message) =>
        Murmur3.Hash(BitConverter.GetBytes(message.Value ^ failures)) % 200 / 1000.0;

    private static TimeSpan After(TopicSettings topic, double first, int failures, Offset message)
    {
        double grown = first * (topic.RetryBackoffType == RetryBackoffType.Linear ? failures : 1L << Math.Min(failures - 1, MaxDoublings));
        double rest = Math.Min(grown, Math.Max(Longest.TotalMilliseconds, first));
        return TimeSpan.FromMilliseconds(rest * (0.9 + SpreadOf(failures, message)));
    }
}
