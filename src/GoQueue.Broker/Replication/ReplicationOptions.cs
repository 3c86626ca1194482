using GoQueue.Replication;

namespace GoQueue.Broker.Replication;

/// <summary>
/// Replication settings. The server configuration exposes <see cref="MaxShipments"/> and the operator-relevant parts of
/// <see cref="Replica"/>. The rest is settable only for tests: the values are interdependent (request sizes must match between nodes, and
/// waits must fit within timeouts), and no known workload needs others.
/// </summary>
public sealed record ReplicationOptions
{
    /// <summary>The replica protocol's own limits.</summary>
    public ReplicaOptions Replica { get; init; } = new();

    /// <summary>Longest time a fetch waits at the leader for data. Default 500 ms, as Kafka's; it costs nothing while it waits.</summary>
    public TimeSpan FetchMaxWait { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Maximum data bytes per fetch response. Default 8 MiB, the size of one group commit.</summary>
    public int FetchMaxBytes { get; init; } = 8 << 20;

    /// <summary>
    /// Maximum data bytes per partition in a response, so that one partition does not crowd out the others. Default 4 MiB.
    /// </summary>
    public int FetchMaxPartitionBytes { get; init; } = 4 << 20;

    /// <summary>
    /// How long a new log start, or a new high watermark for a follower with a rack, waits to be piggybacked on data. Default 20 ms, which
    /// keeps follower reads fresh with few extra messages. Other followers get the high watermark within <see cref="FetchMaxWait"/>.
    /// </summary>
    public TimeSpan HighWatermarkDelay { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// A follower that stores small responses within this time renews its long poll only after each fsync. That halves its requests, but
    /// the leader's other partitions wait meanwhile, for at most <see cref="RetryBackoff"/>. Default 3 ms.
    /// </summary>
    public TimeSpan QuickWrite { get; init; } = TimeSpan.FromMilliseconds(3);

    /// <summary>The fetch response timeout, in addition to the long-poll time. Default 10 s.</summary>
    public TimeSpan FetchTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The chunk size for segment transfers. Default 1 MiB; at most 4 MiB.</summary>
    public int ShipPartBytes { get; init; } = 1 << 20;

    /// <summary>In-flight chunks per segment transfer. Default 4, or 4 MiB at the default chunk size.</summary>
    public int ShipPartsInFlight { get; init; } = 4;

    /// <summary>Maximum concurrent incoming segment transfers; others are queued. Default 2.</summary>
    public int MaxShipments { get; init; } = 2;

    /// <summary>
    /// The reassignment throttle in bytes per second per direction, used if the cluster sets none. Default 0 (unlimited).
    /// </summary>
    public long ReassignmentBytesPerSecond { get; init; }

    /// <summary>Backoff after an unreachable leader or a partition error. Default 50 ms.</summary>
    public TimeSpan RetryBackoff { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// How long a planned leader change waits for the writes in flight, whose outcome is unknown afterwards. Default 1 s. The partition
    /// accepts no writes meanwhile, and the node applies no further metadata to its partitions.
    /// </summary>
    public TimeSpan HandoverTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Interval of the checks for followers that fell behind. Default 500 ms.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Timeout for an ISR change, after which its outcome is unknown. Default 10 s.</summary>
    public TimeSpan ProposalTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Timeout for the quorum to confirm leadership, after which the client gets NotLeader. Default 2 s, so that an isolated node redirects
    /// clients well before they time out.
    /// </summary>
    public TimeSpan ProofTimeout { get; init; } = TimeSpan.FromSeconds(2);
}
