using GoQueue.Client.Topics;
using GoQueue.Core.Records;

namespace GoQueue.Client.Groups;

/// <summary>The broker's attempt limit and backoff, for a message that the consumer retries itself.</summary>
/// <param name="Group">Null if the group is not declared.</param>
internal readonly record struct RetryPolicy(ConsumerGroupSettings? Group, TopicLayout? Topic)
{
    /// <summary>The topic's backoff stops growing here.</summary>
    public static readonly TimeSpan MaxBackoff = TimeSpan.FromMinutes(1);

    private IReadOnlyList<TimeSpan> Schedule => Group?.RetrySchedule ?? [];

    public int MaxAttemptsOf(GroupMessage message) =>
        OwnLimitOf(message) ?? Group?.MaxAttempts ?? (Schedule.Count > 0 ? Schedule.Count + 1 : Topic?.MaxAttempts ?? 1);

    /// <param name="failures">The failures by which the topic's backoff has grown.</param>
    public TimeSpan BackoffAfter(int attempt, int failures)
    {
        if (Schedule.Count > 0)
        {
            return Schedule[Math.Min(attempt, Schedule.Count) - 1];
        }

        TimeSpan first = Topic?.RetryBackoff ?? TimeSpan.Zero;
        TimeSpan grown = first * (Topic?.IsBackoffLinear == true ? failures : Math.Pow(2, Math.Min(failures - 1, 20)));
        return TimeSpan.FromTicks(Math.Min(grown.Ticks, Math.Max(first.Ticks, MaxBackoff.Ticks)));
    }

    private static int? OwnLimitOf(GroupMessage message) =>
        message.Headers.LastOrDefault(static header => header.Key == AttemptLimit.HeaderName) is { Key: not null } found
        && AttemptLimit.Parse(found.Value.Span) is > 0 and var limit
            ? limit
            : null;
}
