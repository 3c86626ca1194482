using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Delivery.Limits;

/// <summary>
/// A token bucket stored as one timestamp (the generic cell rate algorithm). In any time t it allows at most
/// 1 + rate * (t + <see cref="DefaultSlack"/>) deliveries, or burst + rate * t with a burst. A null rate is unlimited.
/// </summary>
/// <param name="FullAt">The monotonic time at which the bucket is full again.</param>
internal readonly record struct RateBucket(TimeSpan FullAt)
{
    /// <summary>A consumer can be this late without lowering the delivered rate.</summary>
    public static readonly TimeSpan DefaultSlack = TimeSpan.FromMilliseconds(100);

    public static readonly RateBucket Full = new(TimeSpan.FromTicks(long.MinValue / 2));

    /// <summary>A restart or an election takes about this long, so it would let a slower rate deliver early.</summary>
    private static readonly TimeSpan SlowInterval = TimeSpan.FromSeconds(5);

    public TimeSpan NextTokenAt(DeliveryRate? rate) => FullAt - SlackOf(rate);

    /// <summary>Returns whether the buckets of a rate are replicated.</summary>
    public static bool IsSlow(DeliveryRate? rate) => CostOf(rate, 1) >= SlowInterval;

    /// <summary>
    /// Returns the time until a saved bucket is full. The clocks of leaders differ, so <see cref="Adjust"/> limits it further.
    /// </summary>
    public static TimeSpan Remaining(UnixMillis fullAt, UnixMillis now) =>
        TimeSpan.FromMilliseconds(Math.Clamp(fullAt.Value - now.Value, 0, 2 * TimeSpan.MillisecondsPerDay));

    public int Available(DeliveryRate? rate, TimeSpan now) =>
        rate is not { } limit ? int.MaxValue
        : now < NextTokenAt(rate) ? 0
        : int.CreateSaturating(
            1 + ((Int128)Math.Min(SlackOf(rate).Ticks, (now - NextTokenAt(rate)).Ticks) * limit.Messages / TicksOf(limit))
        );

    public RateBucket Take(DeliveryRate? rate, int count, TimeSpan now) => new((FullAt > now ? FullAt : now) + CostOf(rate, count));

    public RateBucket Refund(DeliveryRate? rate, int count, TimeSpan now) => FullAt > now ? new(FullAt - CostOf(rate, count)) : this;

    /// <summary>Limits the wait to one interval of a changed rate.</summary>
    public RateBucket Adjust(DeliveryRate? rate, TimeSpan now) =>
        now + SlackOf(rate) + CostOf(rate, 1) is var latest && latest < FullAt ? new(latest) : this;

    private static TimeSpan SlackOf(DeliveryRate? rate) => rate is { Burst: > 0 and var burst } ? CostOf(rate, burst - 1) : DefaultSlack;

    private static long TicksOf(DeliveryRate rate) => rate.PeriodMillis * TimeSpan.TicksPerMillisecond;

    private static TimeSpan CostOf(DeliveryRate? rate, int count) =>
        rate is { } limit
            ? TimeSpan.FromTicks((long)Math.Min(Math.Ceiling((double)count * TicksOf(limit) / limit.Messages), 2 * TimeSpan.TicksPerDay))
            : TimeSpan.Zero;
}
