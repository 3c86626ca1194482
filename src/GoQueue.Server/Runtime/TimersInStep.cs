namespace GoQueue.Server.Runtime;

/// <summary>
/// The system's time for loops that look around several times a second and may as well do so earlier: a long wait ends with the last full tenth of a second in it. So they share one wake-up, which costs an idle node
/// far more than what they do.
/// </summary>
internal sealed class TimersInStep : TimeProvider
{
    private const int StepMillis = 100;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(callback, state, Shortened(dueTime, Environment.TickCount64), period); // by that count timers fire

    internal static TimeSpan Shortened(TimeSpan wait, long nowMillis) =>
        (long)wait.TotalMilliseconds is var millis and >= StepMillis ? TimeSpan.FromMilliseconds(millis - ((nowMillis + millis) % StepMillis)) : wait;
}
