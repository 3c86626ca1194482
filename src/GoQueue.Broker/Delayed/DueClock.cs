using GoQueue.Core;

namespace GoQueue.Broker.Delayed;

/// <summary>
/// The clock that decides when delayed messages are due (docs/internals/rules.md DL6). It follows the wall clock, but accepts a forward
/// jump only after a confirmation period. A briefly wrong clock therefore causes no early delivery, at the cost of slightly late delivery
/// after a system suspend. A backward jump applies immediately and holds messages back. A return to the previous time also applies
/// immediately.
/// </summary>
internal sealed class DueClock
{
    /// <summary>
    /// The largest forward step accepted without confirmation. Exceeds normal clock synchronisation steps and process stalls.
    /// </summary>
    public static readonly TimeSpan MaxStep = TimeSpan.FromSeconds(5);

    public static readonly TimeSpan Confirmation = TimeSpan.FromSeconds(60);

    private long lastMillis;
    private TimeSpan lastReadAt;
    private TimeSpan? jumpedAt;
    private TimeSpan wentBack; // size of a backward jump that may be undone

    /// <summary>The forward jump detected by the last reading, if any.</summary>
    public TimeSpan Jump { get; private set; }

    /// <param name="wall">The wall-clock time.</param>
    /// <param name="elapsed">The monotonic time.</param>
    public UnixMillis Read(UnixMillis wall, TimeSpan elapsed)
    {
        Jump = default;
        long expected = lastMillis + (long)elapsed.TotalMilliseconds - (long)lastReadAt.TotalMilliseconds;
        TimeSpan ahead = TimeSpan.FromMilliseconds(lastMillis > 0 ? wall.Value - expected : 0);
        bool isNew = ahead > wentBack + MaxStep;
        if (!isNew)
        {
            jumpedAt = null;
        }
        else if (jumpedAt is null)
        {
            jumpedAt = elapsed;
            Jump = ahead;
        }

        bool isBelieved = !isNew || elapsed - jumpedAt >= Confirmation;
        if (isBelieved && ahead.Duration() > MaxStep)
        {
            wentBack = wentBack > ahead ? wentBack - ahead : default;
        }

        jumpedAt = isBelieved ? null : jumpedAt;
        lastMillis = isBelieved ? wall.Value : expected;
        lastReadAt = elapsed;
        return new UnixMillis(lastMillis);
    }
}
