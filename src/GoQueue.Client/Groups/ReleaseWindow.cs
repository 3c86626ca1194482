namespace GoQueue.Client.Groups;

/// <summary>
/// The time in which a consumer releases the messages that it cannot process and does not poll, because its own polls would take them back
/// before a busy consumer asks. The windows follow the wall clock and are the same in all GoQueue clients, so that several such consumers
/// do not just pass the messages to each other. Thread-safe.
/// </summary>
internal sealed class ReleaseWindow(TimeProvider time)
{
    private const long PeriodMillis = 2000;
    private const long LengthMillis = 500;

    private long startsAt = -PeriodMillis;

    /// <summary>How long the next poll must wait.</summary>
    public TimeSpan PollDelay
    {
        get
        {
            long elapsed = time.GetUtcNow().ToUnixTimeMilliseconds() - Volatile.Read(ref startsAt);
            return TimeSpan.FromMilliseconds(elapsed is >= 0 and < LengthMillis ? LengthMillis - elapsed : 0);
        }
    }

    /// <summary>Reserves the current or the next window, and returns the time until it starts.</summary>
    public TimeSpan Reserve()
    {
        long now = time.GetUtcNow().ToUnixTimeMilliseconds();
        long phase = now % PeriodMillis;
        long start = now - phase + (phase < LengthMillis ? 0 : PeriodMillis);
        Volatile.Write(ref startsAt, start);
        return TimeSpan.FromMilliseconds(Math.Max(0, start - now));
    }
}
