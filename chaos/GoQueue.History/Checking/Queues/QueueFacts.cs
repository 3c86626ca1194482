using GoQueue.History.Events;

namespace GoQueue.History.Checking.Queues;

/// <summary>One group's view of one topic.</summary>
internal sealed class QueueFacts
{
    private readonly Dictionary<int, KeyOrder> byKey = [];

    public Dictionary<int, QueuedFacts> Messages { get; } = [];

    public List<(int Earlier, int Later, long Event)> OutOfOrder { get; } = [];

    public HistoryEvent? StateEvent { get; set; }

    public HistoryEvent? DeadLettersEvent { get; set; }

    public HistoryEvent? LastReceive { get; set; }

    /// <summary>Whether the topic was deleted.</summary>
    public bool IsDeleted { get; set; }

    public QueuedFacts Message(int number)
    {
        if (!Messages.TryGetValue(number, out QueuedFacts? facts))
        {
            Messages.Add(number, facts = new QueuedFacts());
        }

        return facts;
    }

    public KeyOrder ByKey(int key)
    {
        if (!byKey.TryGetValue(key, out KeyOrder? order))
        {
            byKey.Add(key, order = new KeyOrder());
        }

        return order;
    }
}

/// <summary>The messages of one key, in order. The permanently settled prefix is scanned only once.</summary>
internal sealed class KeyOrder
{
    private readonly List<int> messages = [];
    private int first;

    public IEnumerable<int> Left => messages.Skip(first);

    public void Add(int message) => messages.Add(message);

    public void Skip(Func<int, bool> isSettled)
    {
        while (first < messages.Count && isSettled(messages[first]))
        {
            first++;
        }
    }
}

/// <summary>One message in one queue.</summary>
internal sealed class QueuedFacts
{
    public List<Lease> Known { get; } = [];

    /// <summary>The number of ack and reject calls that did not definitely fail.</summary>
    public int AckCalls { get; set; }

    public bool AckInvoked => AckCalls > 0;

    /// <summary>Whether an ack had an unknown outcome. If it took effect, a later reject has nothing to dead-letter.</summary>
    public bool MayBeAcked { get; set; }

    /// <summary>Event of a reject that worked; -1 for none.</summary>
    public long RejectedAt { get; set; } = -1;

    public long AckedAt { get; set; } = -1;

    public bool IsInQueue { get; set; }

    public bool IsAckedInState { get; set; }

    public int DeadLetters { get; set; }

    /// <summary>In a standard SQS queue, the latest time at which each change can have taken effect, by invocation. Otherwise null.</summary>
    public Dictionary<long, (string Receipt, long Until)>? VisibilityChanges { get; set; }

    /// <summary>Returns whether the holder of another receipt may have changed the timeout after a time.</summary>
    public bool MayBeShortened(string receipt, long since) =>
        VisibilityChanges?.Values.Any(change => change.Receipt != receipt && change.Until >= since) is true;
}

/// <summary>A lease as the client saw it. Times in nanoseconds.</summary>
/// <param name="IsReleased">The holder requested to end or change the lease, so it no longer proves an overlap.</param>
/// <param name="IsOpenEnded">The holder requested an extension that took effect at an unknown time, so the expiry is unknown.</param>
internal readonly record struct Lease(
    string Receipt,
    int Process,
    long Invoked,
    long RespondedAt,
    long Length,
    long Event,
    bool IsReleased,
    bool IsOpenEnded = false
)
{
    /// <summary>Whether the lease follows another one of its key. If the broker revokes it for that reason, it is no attempt.</summary>
    public bool MayBeUnstarted { get; init; }

    /// <summary>The number of requests that have used the receipt.</summary>
    public int Uses { get; init; }

    /// <summary>The earliest expiry after an extension that is the only use of the receipt; otherwise 0.</summary>
    public long ExtendedUntil { get; init; }
}
