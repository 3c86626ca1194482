namespace GoQueue.Server.Runtime;

/// <summary>
/// A system time provider that rounds long timers down to a 100 ms boundary, for polling loops that tolerate firing early. The loops then
/// share one wake-up, which costs an idle node far more than their work does.
/// </summary>
internal sealed class CoalescingTimeProvider : TimeProvider
{
    private const int StepMillis = 100;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(callback, state, Shortened(dueTime, Environment.TickCount64), period); // timers use this tick count

    internal static TimeSpan Shortened(TimeSpan wait, long nowMillis) =>
        (long)wait.TotalMilliseconds is var millis and >= StepMillis
            ? TimeSpan.FromMilliseconds(millis - ((nowMillis + millis) % StepMillis))
            : wait;
}
