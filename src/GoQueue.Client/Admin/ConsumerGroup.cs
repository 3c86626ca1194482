namespace GoQueue.Client;

/// <summary>The state of a consumer group.</summary>
public enum ConsumerGroupState
{
    /// <summary>The group has no members, and its committed offsets are kept. Consumers of a shared group do not need to join.</summary>
    Empty,

    /// <summary>Every member has its target assignment.</summary>
    Stable,

    /// <summary>Some partitions are moving to another member. Consumption of the other partitions continues.</summary>
    Rebalancing,

    /// <summary>The group receives no messages until it is resumed.</summary>
    Paused,
}

/// <summary>A summary of a consumer group.</summary>
/// <param name="Name">The group name.</param>
/// <param name="Type">Whether the group is shared or exclusive.</param>
/// <param name="State">The current state.</param>
/// <param name="Members">The number of members.</param>
public sealed record ConsumerGroup(string Name, ConsumerGroupType Type, ConsumerGroupState State, int Members)
{
    /// <summary>Whether the group is an SNS topic, which has no consumers.</summary>
    public bool IsSnsTopic { get; init; }
}

/// <summary>A consumer group with its members and offsets.</summary>
public sealed record ConsumerGroupDescription
{
    /// <summary>The group name.</summary>
    public required string Name { get; init; }

    /// <summary>Whether the group is shared or exclusive.</summary>
    public required ConsumerGroupType Type { get; init; }

    /// <summary>The current state.</summary>
    public required ConsumerGroupState State { get; init; }

    /// <summary>The group epoch, incremented by every change of membership or partition ownership.</summary>
    public required int Epoch { get; init; }

    /// <summary>The partition assignment strategy of an exclusive group.</summary>
    public required PartitionAssignor Assignor { get; init; }

    /// <summary>Whether later messages of a key wait while earlier ones are in flight.</summary>
    public bool KeepsKeyOrder { get; init; }

    /// <summary>The start position with which the group was created.</summary>
    public StartPosition Start { get; init; }

    /// <summary>The topics and delivery settings, or null unless the group is declared.</summary>
    public ConsumerGroupSettings? Settings { get; init; }

    /// <summary>The subscriptions if the group is an SNS topic; otherwise null.</summary>
    public IReadOnlyList<SnsQueueSubscription>? SnsSubscriptions { get; init; }

    /// <summary>The id of the coordinator node, or null while the group has no coordinator.</summary>
    public string? Coordinator { get; init; }

    /// <summary>A human-readable reason for the last rebalance, or null if there has been none.</summary>
    public string? LastRebalance { get; init; }

    /// <summary>The time of the last rebalance.</summary>
    public DateTimeOffset? LastRebalanceAt { get; init; }

    /// <summary>The members of the group.</summary>
    public required IReadOnlyList<ConsumerGroupMember> Members { get; init; }

    /// <summary>The group's committed offset and lag in each partition that it consumes.</summary>
    public required IReadOnlyList<ConsumerGroupPosition> Positions { get; init; }
}

/// <summary>A member of a consumer group.</summary>
/// <param name="Id">The member id, assigned by the server.</param>
/// <param name="InstanceId">The id of a static member, chosen by the consumer and stable across restarts.</param>
/// <param name="Host">The host that the member connected from.</param>
/// <param name="Epoch">The group epoch that the member has reached.</param>
/// <param name="Topics">The topics that the member subscribes to.</param>
/// <param name="Assignment">The partitions assigned to the member.</param>
public sealed record ConsumerGroupMember(
    string Id,
    string? InstanceId,
    string Host,
    int Epoch,
    IReadOnlyList<string> Topics,
    IReadOnlyList<PartitionName> Assignment
)
{
    /// <summary>The client name and version reported on joining, or null if none was reported.</summary>
    public string? Client { get; init; }

    /// <summary>The <c>client.id</c> of a Kafka consumer; otherwise null.</summary>
    public string? ClientId { get; init; }
}

/// <summary>A group's committed offset and lag in one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Member">The assigned member. Null if the partition is unassigned or the group is shared.</param>
/// <param name="Committed">
/// The committed offset: all earlier messages are processed. Null if the group has not read this partition or the offset is unavailable.
/// </param>
/// <param name="End">The end offset of the partition.</param>
/// <param name="Lag">The number of unprocessed messages, including those in flight.</param>
/// <param name="LagAge">The age of the oldest unprocessed message.</param>
/// <param name="InFlight">The number of messages currently leased to consumers.</param>
/// <param name="Error">Why the statistics are missing, or null if they are present.</param>
public sealed record ConsumerGroupPosition(
    PartitionName Partition,
    string? Member,
    long? Committed,
    long End,
    long Lag,
    TimeSpan LagAge,
    int InFlight,
    string? Error
)
{
    /// <summary>
    /// Why failed messages could not be moved to the dead-letter topic yet, for example a full disk. They stay in the partition, and the
    /// broker retries. Null if no message is waiting to be moved.
    /// </summary>
    public string? DeadLetterError { get; init; }

    /// <summary>The number of messages that retention deleted before the group had processed them, since its last offset reset.</summary>
    public long Lost { get; init; }

    /// <summary>Whether the lag is an upper bound, because the group's filter has not been evaluated for the whole backlog yet.</summary>
    public bool LagIsEstimate { get; init; }

    /// <summary>
    /// The limit that holds messages back, or null: <c>rate</c>, <c>concurrency</c>, <c>keyRate</c>, <c>keyConcurrency</c>,
    /// <c>memory</c> (too many messages wait for a retry),
    /// <c>keyBacklog</c> (too many keys or messages are throttled) or <c>coordinator</c> (the group's coordinator is unavailable).
    /// </summary>
    public string? ThrottledBy { get; init; }
}

/// <summary>A group's committed offset before and after a reset.</summary>
/// <param name="Partition">The partition number.</param>
/// <param name="From">The previous offset, or null if the group had none.</param>
/// <param name="To">The next offset to read.</param>
public sealed record PositionMove(int Partition, long? From, long To);
