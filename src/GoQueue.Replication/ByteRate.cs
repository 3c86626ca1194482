using GoQueue.Core;

namespace GoQueue.Replication;

/// <summary>
/// A byte rate limiter without bursts: each admitted transfer delays the next. The caller supplies the time. Not thread-safe.
/// </summary>
public sealed class ByteRate
{
    private TimeSpan paidAt = TimeSpan.MinValue;

    /// <summary>The rate limit; 0 is unlimited.</summary>
    public long BytesPerSecond { get; private set; }

    /// <summary>Changes the rate immediately. Outstanding debt is repaid at the new rate.</summary>
    public void Change(long bytesPerSecond, TimeSpan now)
    {
        Invariant.Check(bytesPerSecond >= 0, "a rate is not negative");
        if (bytesPerSecond != BytesPerSecond && paidAt > now)
        {
            double owed = (paidAt - now).TotalSeconds * BytesPerSecond;
            paidAt = bytesPerSecond == 0 ? now : now + TimeSpan.FromSeconds(owed / bytesPerSecond);
        }

        BytesPerSecond = bytesPerSecond;
    }

    /// <summary>Returns the delay until the next transfer is allowed, or zero.</summary>
    public TimeSpan WaitAt(TimeSpan now) => BytesPerSecond == 0 || paidAt <= now ? TimeSpan.Zero : paidAt - now;

    /// <summary>Charges a transfer and returns how long it must wait for earlier charges.</summary>
    public TimeSpan Charge(long bytes, TimeSpan now)
    {
        TimeSpan wait = WaitAt(now);
        if (BytesPerSecond > 0)
        {
            paidAt = now + wait + TimeSpan.FromSeconds((double)bytes / BytesPerSecond);
        }

        return wait;
    }
}
