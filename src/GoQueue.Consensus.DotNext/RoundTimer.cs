using DotNext.Threading;

namespace GoQueue.Consensus.DotNext;

/// <summary>
/// Decides when the leader's next replication round starts. Rounds cause most of an idle cluster's CPU time, so they run every four
/// heartbeat intervals. After a late or slow round they run twice as often, which leaves more of the election timeout for the next delay.
/// </summary>
internal sealed class RoundTimer(RaftOptions options, TimeProvider time)
{
    private static readonly TimeSpan DelayLifetime = TimeSpan.FromSeconds(5);

    private readonly AsyncAutoResetEvent requested = new(initialState: false);
    private TimeSpan due = TimeSpan.MinValue;
    private TimeSpan frequentUntil;

    /// <summary>The time that the long interval adds to the short one and to the lease. The lease still ends before a follower's timeout.</summary>
    public TimeSpan Extension =>
        Enumerable.Min([options.HeartbeatInterval * 2, (options.ElectionTimeoutMax - options.ElectionTimeoutMin) / 3]);

    /// <summary>Ends the current or the next wait. Thread-safe.</summary>
    public void Request() => requested.Set();

    /// <summary>Call when the previous round has ended.</summary>
    public async ValueTask WaitAsync(CancellationToken cancellationToken)
    {
        using ITimer timer = time.CreateTimer(
            _ => Request(),
            null,
            NextInterval(time.GetElapsedTime(0)),
            System.Threading.Timeout.InfiniteTimeSpan
        );
        await requested.WaitAsync(cancellationToken);
    }

    internal TimeSpan NextInterval(TimeSpan now)
    {
        if (now > due + options.HeartbeatInterval)
        {
            frequentUntil = now + DelayLifetime;
        }

        due = now + (options.HeartbeatInterval * 2) + (now < frequentUntil ? TimeSpan.Zero : Extension);
        return due - now;
    }
}
