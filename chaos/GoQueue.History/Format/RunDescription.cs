using System.Text.Json.Serialization;

namespace GoQueue.History.Format;

/// <summary>What ran: the <c>run</c> of the first line.</summary>
public sealed record RunDescription
{
    /// <summary>Name of the run, unique enough for a folder.</summary>
    public required string Id { get; init; }

    /// <summary>The seed that reproduces the fault schedule and the workload's choices.</summary>
    public required long Seed { get; init; }

    public required string ProductVersion { get; init; }

    public string? Commit { get; init; }

    /// <summary>Wall clock at time 0 of the events.</summary>
    public required DateTimeOffset Started { get; init; }

    public required RunConfiguration Configuration { get; init; }
}

/// <summary>The run's configuration, which determines the guarantees to check.</summary>
public sealed record RunConfiguration
{
    public required IReadOnlyList<TopicConfiguration> Topics { get; init; }

    public int Nodes { get; init; } = 1;

    /// <summary>Producers keep their order: L10 is an error.</summary>
    public bool IsOrdered { get; init; } = true;

    /// <summary>How long after the last fault everything must work again (L15, O6, T10, Q8).</summary>
    public long RecoveryBoundMillis { get; init; } = 30_000;

    /// <summary>How long a partition of a group may be without an owner (O6).</summary>
    public long RebalanceBoundMillis { get; init; } = 30_000;

    /// <summary>A member with a heartbeat within this time is certainly still in its group; 0 if unknown (O3).</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long SessionMillis { get; init; }

    /// <summary>The maximum duration of a transaction (T10).</summary>
    public long TransactionTimeoutMillis { get; init; } = 60_000;

    /// <summary>How far the clocks of brokers and harness may differ (D1, Q3, Q4).</summary>
    public long ClockBoundMillis { get; init; } = 500;

    /// <summary>The maximum lateness of a delayed message in a healthy cluster (D5).</summary>
    public long LateBoundMillis { get; init; } = 5_000;

    /// <summary>Scheduled messages are delivered once: D3 is an error.</summary>
    public bool IsDelayExactlyOnce { get; init; } = true;

    /// <summary>
    /// Whether leases and delivery counts survive a leader change. If not, a second lease or a lower count after such a change is
    /// informational (Q3, Q5, Q6).
    /// </summary>
    public bool DoLeasesSurviveFaults { get; init; } = true;

    /// <summary>The maximum delay before the harness observes a new leader (Q3, Q5, Q6).</summary>
    public long ObservationBoundMillis { get; init; } = 10_000;

    /// <summary>
    /// How long a priority may starve while others in its partition are delivered (Q10). The broker's starvation limit is 30 s, and several
    /// priorities may reach it together.
    /// </summary>
    public long StarvationBoundMillis { get; init; } = 45_000;

    /// <summary>A message becomes a dead letter once, or is acknowledged: anything else is an error (Q5).</summary>
    public bool AreDeadLettersExactlyOnce { get; init; } = true;

    /// <summary>
    /// Whether faults are chosen at random. A fault that never had a target is then reported without making the verdict unknown.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AreFaultsDrawn { get; init; }

    /// <summary>
    /// The percentage of acknowledged messages that tailing consumers must have read; otherwise the verdict is unknown. 0 disables the
    /// check.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int LeastReadPercent { get; init; }

    public IReadOnlyList<PipelineConfiguration> Pipelines { get; init; } = [];

    /// <summary>Additional information for human readers.</summary>
    public IReadOnlyDictionary<string, string>? Other { get; init; }
}

/// <summary>The cleanup policy of a topic.</summary>
public enum TopicCleanup : byte
{
    /// <summary>Messages are removed only by retention, if it is configured.</summary>
    [JsonStringEnumMemberName("delete")]
    Delete,

    /// <summary>The newest record of each key stays.</summary>
    [JsonStringEnumMemberName("compact")]
    Compact,

    /// <summary>Each replica may remove any message that the queue has settled. Q1 finds the loss of another message.</summary>
    [JsonStringEnumMemberName("release")]
    Release,
}

/// <summary>One topic of the workload.</summary>
public sealed record TopicConfiguration
{
    public required string Name { get; init; }

    public required int Partitions { get; init; }

    public int ReplicationFactor { get; init; } = 1;

    public int MinInSyncReplicas { get; init; } = 1;

    public TopicCleanup Cleanup { get; init; }

    /// <summary>The retention time; null means unlimited.</summary>
    public long? RetentionMillis { get; init; }

    /// <summary>Used as a queue by these groups.</summary>
    public IReadOnlyList<string> Queues { get; init; } = [];

    /// <summary>Messages of one key are delivered in order by queues (Q7).</summary>
    public bool HasOrderedKeys { get; init; }

    /// <summary>The groups have durable leases, so a leader change does not excuse concurrent leases (Q3).</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasDurableLeases { get; init; }

    /// <summary>
    /// The SQS receipt rules apply (Q4). A standard queue accepts stale receipts. A FIFO queue, which has ordered keys, accepts them only to
    /// delete a deleted message.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsSqsQueue { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public QueuePolicy? Policy { get; init; }

    /// <summary>Whether queues deliver by priority to consumers that take turns, so that overtaking can be counted (Q9, Q10).</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasPriorities { get; init; }

    /// <summary>Deliveries before a message becomes a dead letter; null: no limit.</summary>
    public int? MaxDeliveries { get; init; }
}

/// <summary>Consume-transform-produce: every message of the input has one output (T9).</summary>
public sealed record PipelineConfiguration
{
    public required string Input { get; init; }

    public required string Output { get; init; }

    public required string Group { get; init; }
}
