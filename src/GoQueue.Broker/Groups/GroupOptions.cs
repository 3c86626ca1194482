namespace GoQueue.Broker.Groups;

/// <summary>Consumer group timeouts and limits.</summary>
public sealed record GroupOptions
{
    /// <summary>The <see cref="MaxInFlight"/> that is 1,000, and grows to 10,000 for a consumer that settles quickly.</summary>
    public const int AdaptiveInFlight = 0;

    /// <summary>
    /// Time without a heartbeat after which a member is evicted, unless it requested its own timeout. Default 30 s; 1 s to 30 min.
    /// </summary>
    public TimeSpan SessionTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The heartbeat interval given to members, and the maximum long-poll time of a heartbeat. Default 3 s, as in Kafka. Keep it far below
    /// the session timeout.
    /// </summary>
    public TimeSpan HeartbeatInterval { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// A member that does not release revoked partitions within this time is evicted, unless it requested its own timeout.
    /// Default 60 s, enough to finish a batch and commit.
    /// </summary>
    public TimeSpan RebalanceTimeout { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>How long the first rebalance of a classic Kafka group waits for another member. Default 3 s, as in Kafka.</summary>
    public TimeSpan InitialRebalanceDelay { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Joins are delayed until no new join has arrived for this long, up to five times this value. Members that start together then cause a
    /// single rebalance. Default 20 ms; zero disables the delay.
    /// </summary>
    public TimeSpan QuietBeforeJoin { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// An unused group and its offsets are deleted after this time, provided that none of the messages it settled is still retained.
    /// Default 7 days.
    /// </summary>
    public TimeSpan IdleRetention { get; init; } = TimeSpan.FromDays(7);

    /// <summary>
    /// Maximum leased messages per shared-group consumer, across all partitions. Stops a consumer that never settles from draining topics
    /// into its memory. Default <see cref="AdaptiveInFlight"/>.
    /// </summary>
    public int MaxInFlight { get; set; }

    /// <summary>How long a request waits for a coordinator, including during failover. Default 10 s.</summary>
    public TimeSpan CoordinatorWait { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Maximum in-flight requests to remote coordinators; further requests are queued. Default 512, half the peer protocol's limit.
    /// </summary>
    public int MaxForwarded { get; init; } = 512;

    /// <summary>
    /// Maximum queued requests; further requests fail with Overloaded. Default 20,000, to allow many members to start together.
    /// </summary>
    public int MaxWaiting { get; init; } = 20_000;

    /// <summary>How often timeouts are checked. Default 200 ms.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Backoff after a failed proposal. Default 50 ms.</summary>
    public TimeSpan RetryInterval { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// A tick this late means that the process was stalled, so heartbeats missed in that period are ignored. Default 1 s.
    /// </summary>
    public TimeSpan PauseNoticed { get; init; } = TimeSpan.FromSeconds(1);
}
