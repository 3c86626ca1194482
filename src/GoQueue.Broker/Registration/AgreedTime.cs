using GoQueue.Core;

namespace GoQueue.Broker.Registration;

/// <summary>
/// The time that a majority of the quorum voters' clocks have reached, as reported in heartbeat responses (docs/internals/rules.md DL6).
/// Between responses it advances by the monotonic clock. Thread-safe.
/// </summary>
public sealed class AgreedTime
{
    /// <summary>The tolerated skew. Exceeds normal clock synchronisation error and response latency.</summary>
    internal const long MaxSkewMillis = 5000;

    private const long NotReported = long.MinValue;
    private const long LocalClock = long.MaxValue;

    private long ahead = NotReported; // offset from the monotonic clock, in ms

    /// <summary>False until the controller has reported a time to this process.</summary>
    public bool IsKnown => Volatile.Read(ref ahead) != NotReported;

    /// <summary>The last agreed time that the previous process of this node stored, or zero.</summary>
    internal UnixMillis BeforeRestart { get; set; }

    /// <summary>Supplies the time that this node reports. Null uses the system clock.</summary>
    internal Func<UnixMillis>? Own { get; set; }

    /// <summary>Trusts the local clock. Used when there is a single voter and so nothing to compare with.</summary>
    public void UseLocalClock() => Volatile.Write(ref ahead, LocalClock);

    /// <param name="time">The time that a majority of the voters' clocks have reached.</param>
    /// <param name="elapsed">The monotonic time when that value was received.</param>
    public void Update(UnixMillis time, TimeSpan elapsed) => Volatile.Write(ref ahead, time.Value - (long)elapsed.TotalMilliseconds);

    /// <summary>Returns how far an uncorrected clock is ahead; zero within the tolerated skew.</summary>
    internal TimeSpan SkewOf(TimeProvider own)
    {
        UnixMillis wall = UnixMillis.From(own);
        return TimeSpan.FromMilliseconds(wall.Value - Correct(wall, own.GetElapsedTime(0)).Value);
    }

    /// <summary>Returns the local time, or the agreed time if they differ by more than the tolerated skew.</summary>
    public UnixMillis Correct(UnixMillis own, TimeSpan elapsed)
    {
        long known = Volatile.Read(ref ahead);
        if (known is NotReported or LocalClock)
        {
            return own;
        }

        long agreed = known + (long)elapsed.TotalMilliseconds;
        return Math.Abs(own.Value - agreed) > MaxSkewMillis ? new UnixMillis(agreed) : own;
    }
}
