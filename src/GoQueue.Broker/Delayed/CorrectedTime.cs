using GoQueue.Broker.Registration;
using GoQueue.Core;

namespace GoQueue.Broker.Delayed;

/// <summary>
/// The clock for delayed messages: local time without sudden forward jumps (<see cref="DueClock"/>), corrected for the skew that the
/// cluster reports. Thread-safe.
/// </summary>
internal sealed class CorrectedTime : TimeProvider
{
    private readonly TimeProvider own;
    private readonly AgreedTime agreed;
    private readonly Lock gate = new();
    private readonly DueClock clock = new(); // guarded by gate
    private TimeSpan jump;

    public CorrectedTime(TimeProvider own, AgreedTime agreed)
    {
        this.own = own;
        this.agreed = agreed;
        agreed.Own = ReadClock;
        ReadClock(); // sets the baseline for jump detection
    }

    public override long TimestampFrequency => own.TimestampFrequency;

    public override TimeZoneInfo LocalTimeZone => own.LocalTimeZone;

    /// <summary>The uncorrected system time.</summary>
    public UnixMillis Wall => UnixMillis.From(own);

    public override DateTimeOffset GetUtcNow() =>
        DateTimeOffset.FromUnixTimeMilliseconds(agreed.Correct(ReadClock(), own.GetElapsedTime(0)).Value);

    public override long GetTimestamp() => own.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        own.CreateTimer(callback, state, dueTime, period);

    /// <summary>Returns the largest forward jump since the previous call.</summary>
    public TimeSpan TakeJump()
    {
        lock (gate)
        {
            TimeSpan taken = jump;
            jump = default;
            return taken;
        }
    }

    private UnixMillis ReadClock()
    {
        lock (gate)
        {
            UnixMillis now = clock.Read(Wall, own.GetElapsedTime(0));
            jump = clock.Jump > jump ? clock.Jump : jump;
            return now;
        }
    }
}
