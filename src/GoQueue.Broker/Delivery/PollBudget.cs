namespace GoQueue.Broker.Delivery;

/// <summary>The time and work that one poll may spend. A leader's waits are shorter than the request that waits for them.</summary>
internal static class PollBudget
{
    /// <summary>Maximum reads per selection, so that a poll that skips many settled messages still returns.</summary>
    public const int MaxReads = 16;

    /// <summary>A lease request stops after it has dropped about this many expired messages.</summary>
    public const int MaxDropped = 10_000;

    /// <summary>A request to another node. Short, so that one unresponsive leader does not delay a poll over many partitions.</summary>
    public static readonly TimeSpan Request = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The request of a poll that has one partition and a shorter wait time. Giving up early would only turn a delay into an error.
    /// </summary>
    public static readonly TimeSpan OnlyRequest = TimeSpan.FromSeconds(3);

    /// <summary>The forwarded acknowledgements of a poll, which wait for replication.</summary>
    public static readonly TimeSpan Acknowledgement = TimeSpan.FromSeconds(5);

    /// <summary>The quorum read that confirms a filter.</summary>
    public static readonly TimeSpan Filter = TimeSpan.FromMilliseconds(400);

    public static readonly TimeSpan Permits = TimeSpan.FromMilliseconds(400);

    /// <summary>How long a request for permits waits for a count of the group's leases.</summary>
    public static readonly TimeSpan Recount = TimeSpan.FromMilliseconds(250);

    /// <summary>The query for a consumer's leases, at a leader that recently failed to respond.</summary>
    public static readonly TimeSpan Unresponsive = TimeSpan.FromMilliseconds(50);

    /// <summary>The query for a consumer's suspected poison messages.</summary>
    public static readonly TimeSpan Suspects = TimeSpan.FromMilliseconds(500);

    /// <summary>One read from the object store.</summary>
    public static readonly TimeSpan Store = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// How long a lease request searches among expired messages, and how long a forwarded one waits for their settlement.
    /// </summary>
    public static readonly TimeSpan Dropping = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a poll skips expired messages, unless its wait time is longer. The next poll continues from there.</summary>
    public static readonly TimeSpan Skipping = TimeSpan.FromSeconds(10);

    /// <summary>A forwarded lease lasts at least this long while the leader waits to learn that the client has it.</summary>
    public static readonly TimeSpan Confirmation = TimeSpan.FromSeconds(2);
}
