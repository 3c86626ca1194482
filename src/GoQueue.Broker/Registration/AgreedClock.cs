using GoQueue.Core;

namespace GoQueue.Broker.Registration;

/// <summary>The clock for all timestamps of a node: its own, or the <see cref="AgreedTime"/> while the two differ. It takes no lock.</summary>
public sealed class AgreedClock(TimeProvider own, AgreedTime agreed) : TimeProvider
{
    public override long TimestampFrequency => own.TimestampFrequency;

    public override TimeZoneInfo LocalTimeZone => own.LocalTimeZone;

    public override DateTimeOffset GetUtcNow()
    {
        DateTimeOffset now = own.GetUtcNow();
        UnixMillis wall = new(now.ToUnixTimeMilliseconds());
        UnixMillis corrected = agreed.Correct(wall, own.GetElapsedTime(0));
        return corrected == wall ? now : DateTimeOffset.FromUnixTimeMilliseconds(corrected.Value);
    }

    public override long GetTimestamp() => own.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        own.CreateTimer(callback, state, dueTime, period);
}
