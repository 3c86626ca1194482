namespace GoQueue.Server.Runtime;

/// <summary>
/// A system time provider that moves timers to the preceding 200 ms boundary. The loops of a node then share one wake-up, which costs an
/// idle node far more than their work does.
/// </summary>
/// <param name="mayFireEarly">Whether all waits and periods may be shortened. Otherwise only the first tick of a periodic timer moves.</param>
internal sealed class CoalescingTimeProvider(bool mayFireEarly) : TimeProvider
{
    private const int StepMillis = 200;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(
            callback,
            state,
            mayFireEarly || period > TimeSpan.Zero ? Shortened(dueTime, Environment.TickCount64) : dueTime, // timers use this tick count
            mayFireEarly ? Shortened(period, 0) : period
        );

    internal static TimeSpan Shortened(TimeSpan wait, long nowMillis) =>
        (long)wait.TotalMilliseconds switch
        {
            >= StepMillis and var millis => TimeSpan.FromMilliseconds(millis - ((nowMillis + millis) % StepMillis)),
            >= StepMillis / 2 and var millis => TimeSpan.FromMilliseconds(millis - ((nowMillis + millis) % (StepMillis / 2))),
            _ => wait,
        };
}
