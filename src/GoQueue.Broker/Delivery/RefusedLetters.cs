using GoQueue.Core;

namespace GoQueue.Broker.Delivery;

/// <summary>
/// Tracks rejections by a dead-letter topic. After a retriable error such as a full disk, all dead-lettering backs off exponentially
/// instead of retrying per message. Other messages are still delivered. Guarded by the delivery's lock.
/// </summary>
internal sealed class RefusedLetters
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan BetweenTellings = TimeSpan.FromSeconds(10);

    private int inARow;
    private TimeSpan until;
    private TimeSpan toldUntil;

    /// <summary>The offset of the last message that could not be dead-lettered; None if there has been none.</summary>
    public Offset Message { get; private set; } = Offset.None;

    /// <summary>The most recent error.</summary>
    public Error Why { get; private set; }

    /// <summary>Returns the remaining backoff; zero if a retry is allowed.</summary>
    public TimeSpan RestAt(TimeSpan now) => until > now ? until - now : TimeSpan.Zero;

    /// <summary>Records a failure. Returns true if it should be logged, which is rate-limited.</summary>
    public bool Note(Offset message, Error why, TimeSpan now)
    {
        (Message, Why) = (message, why);
        if (ErrorCodes.IsRetriable(why.Code) && until <= now) // concurrent failures count once
        {
            TimeSpan pause = FirstPause * (1 << Math.Min(inARow++, 10));
            until = now + (pause < LongestPause ? pause : LongestPause);
        }

        bool isNews = toldUntil <= now;
        toldUntil = isNews ? now + BetweenTellings : toldUntil;
        return isNews;
    }

    /// <summary>Resets the backoff after a successful write.</summary>
    public void Taken() => (inARow, until) = (0, TimeSpan.Zero);
}
