namespace GoQueue.Broker.Monitoring;

/// <summary>What has happened in a queue since its last acknowledgement. Call <see cref="Add"/> once per sample. Not thread-safe.</summary>
internal sealed class QueueProgress
{
    /// <summary>Fewer failing messages are more likely bad messages than an outage.</summary>
    private const int MinFailingMessages = 3;

    /// <summary>An outage whose messages are all dead ends after this time without a failure.</summary>
    private static readonly TimeSpan DeadOutageTimeout = TimeSpan.FromMinutes(5);

    private QueueCounts last;
    private TimeSpan sinceSuccess;
    private TimeSpan sinceFailure;
    private double failures;

    /// <summary>The messages that have failed for the first time. The retries of older messages do not count.</summary>
    private double newlyFailed;

    /// <summary>The messages that have arrived. With key order, they can wait behind a single failed message.</summary>
    private double arrived;

    /// <summary>Whether messages have kept failing for a minute without an acknowledgement.</summary>
    public bool IsFailing =>
        sinceSuccess >= MonitoringHistory.Window && Math.Min(failures, Math.Max(newlyFailed, arrived)) >= MinFailingMessages;

    /// <summary>How long messages have waited behind messages in flight, without an acknowledgement or a failure.</summary>
    public TimeSpan Blocked { get; private set; }

    /// <param name="settled">The numbers of messages since the previous sample.</param>
    public void Add(QueueCounts now, MessageRates settled, bool isPaused, TimeSpan elapsed)
    {
        sinceFailure = settled.Failed > 0 ? TimeSpan.Zero : sinceFailure + elapsed;
        sinceSuccess += elapsed;
        failures += settled.Failed;
        double failed = now.Failed - last.Failed + settled.DeadLettered;
        double added = now.Lag - last.Lag + settled.DeadLettered;
        if (settled.Acknowledged > 0 || isPaused || (now.Failed == 0 && sinceFailure >= DeadOutageTimeout))
        {
            // The order within an interval is unknown, so each acknowledgement cancels one failed message.
            sinceSuccess = TimeSpan.Zero;
            failures = Math.Max(0, settled.Failed - settled.Acknowledged);
            newlyFailed = Math.Max(0, failed - settled.Acknowledged);
            arrived = 0;
        }
        else
        {
            newlyFailed += failed;
            arrived += added;
        }

        bool isBlocked = now.InFlight > 0 && now.Lag > now.InFlight + now.Retrying + now.Ready;
        Blocked = isBlocked && !isPaused && settled.Acknowledged + settled.Failed == 0 ? Blocked + elapsed : TimeSpan.Zero;
        last = now;
    }
}
