namespace GoQueue.History.Checking.Queues;

/// <summary>One group's view of a topic whose messages have priorities.</summary>
internal sealed class PriorityFacts
{
    /// <summary>Messages that certainly wait.</summary>
    public Dictionary<int, WaitingMessage> Waiting { get; } = [];

    /// <summary>Messages that were handed out.</summary>
    public Dictionary<int, PrioritizedPosition> Positions { get; } = [];

    /// <summary>Messages that were nacked.</summary>
    public HashSet<int> Returned { get; } = [];

    /// <summary>The time of the last delivery, by partition and priority.</summary>
    public Dictionary<(int Partition, string Priority), long> Served { get; } = [];

    /// <summary>The number of receives in flight, which may have leased waiting messages.</summary>
    public int Open { get; set; }

    /// <summary>
    /// The number of receives whose response was lost. Each may have leased any message, so enough of them can dead-letter a message
    /// unseen.
    /// </summary>
    public int Lost { get; set; }

    /// <summary>Until this time, a lost response may still hold leases.</summary>
    public long DoubtUntil { get; set; } = -1;
}

/// <summary>A message's partition, offset and priority.</summary>
internal readonly record struct PrioritizedPosition(int Partition, long Offset, string Priority);

/// <param name="since">The time from which the message is certainly waiting, in nanoseconds.</param>
/// <param name="known">The event that proves this.</param>
/// <param name="endsWith">The value of <see cref="PriorityFacts.Lost"/> at which the message may have been dead-lettered.</param>
internal sealed class WaitingMessage(PrioritizedPosition position, long since, long known, int endsWith)
{
    public int EndsWith => endsWith;

    public PrioritizedPosition Position => position;

    public long Since => since;

    public long Event => known;

    /// <summary>Later messages of its priority that were delivered meanwhile.</summary>
    public int Passed { get; set; }
}
