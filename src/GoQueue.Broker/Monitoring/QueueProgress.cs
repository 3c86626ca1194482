namespace GoQueue.Broker.Monitoring;

/// <summary>What has happened in a queue since its last acknowledgement. Call <see cref="Add"/> once per sample. Not thread-safe.</summary>
internal sealed class QueueProgress
{
    /// <summary>Fewer failing messages are more likely bad messages than an outage.</summary>
    private const int MinFailingMessages = 3;

    private static readonly TimeSpan MinOutage = TimeSpan.FromMinutes(2);

    /// <summary>An outage whose messages are all dead ends after this time without a failure.</summary>
    private static readonly TimeSpan DeadOutageTimeout = TimeSpan.FromMinutes(5);

    private QueueCounts last;
    private TimeSpan sinceFirstFailure;
    private TimeSpan sinceFailure;
    private double failures;

    /// <summary>The messages that have failed for the first time. The retries of older messages do not count.</summary>
    private double newlyFailed;

    /// <summary>The messages that have arrived. With key order, they can wait behind a single failed message.</summary>
    private double arrived;

    /// <summary>Whether several messages wait for their keys, and every key waits for a retry.</summary>
    private bool isBehindRetries;

    /// <summary>Whether enough messages have failed since the last acknowledgement to suggest an outage.</summary>
    public bool HasManyFailures => isBehindRetries || Math.Min(failures, Math.Max(newlyFailed, arrived)) >= MinFailingMessages;

    /// <summary>Whether messages have kept failing without an acknowledgement.</summary>
    public bool IsFailing => HasManyFailures && sinceFirstFailure >= MinOutage;

    /// <summary>How long messages have waited behind messages in flight, without an acknowledgement or a failure.</summary>
    public TimeSpan Blocked { get; private set; }

    /// <param name="settled">The numbers of messages since the previous sample.</param>
    /// <param name="waitsOnlyForKeys">Whether the group has key order and no rate limit.</param>
    public void Add(QueueCounts now, MessageRates settled, bool isPaused, bool waitsOnlyForKeys, TimeSpan elapsed)
    {
        sinceFailure = settled.Failed > 0 ? TimeSpan.Zero : sinceFailure + elapsed;
        failures += settled.Failed;
        sinceFirstFailure = failures + now.Failed > 0 ? sinceFirstFailure + elapsed : TimeSpan.Zero;
        isBehindRetries =
            waitsOnlyForKeys && now is { Retrying: > 0, InFlight: 0, Ready: 0 } && now.Lag - now.Retrying >= MinFailingMessages;
        double failed = now.Failed - last.Failed + settled.DeadLettered;
        double added = now.Lag - last.Lag + settled.DeadLettered;
        if (settled.Acknowledged > 0 || isPaused || (now.Failed == 0 && sinceFailure >= DeadOutageTimeout))
        {
            // The order within an interval is unknown, so each acknowledgement cancels one failed message.
            sinceFirstFailure = TimeSpan.Zero;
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
