namespace GoQueue.Client;

/// <summary>What a group does now.</summary>
public enum ConsumerGroupState
{
    /// <summary>Nobody has joined; positions are kept. A shared group needs nobody to join.</summary>
    Empty,

    /// <summary>Every member has what it is to have.</summary>
    Stable,

    /// <summary>Some partitions are on their way to another member; the others are read on.</summary>
    Rebalancing,

    /// <summary>Delivers nothing until it is resumed.</summary>
    Paused,
}

/// <summary>A consumer group in a list.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Type">How it divides its work.</param>
/// <param name="State">What it does now.</param>
/// <param name="Members">Consumers that have joined.</param>
public sealed record ConsumerGroup(string Name, ConsumerGroupType Type, ConsumerGroupState State, int Members);

/// <summary>A consumer group with its members and positions.</summary>
public sealed record ConsumerGroupDescription
{
    /// <summary>Its name.</summary>
    public required string Name { get; init; }

    /// <summary>How it divides its work.</summary>
    public required ConsumerGroupType Type { get; init; }

    /// <summary>What it does now.</summary>
    public required ConsumerGroupState State { get; init; }

    /// <summary>Raised by every change of members and owners.</summary>
    public required int Epoch { get; init; }

    /// <summary>How an exclusive group spreads partitions.</summary>
    public required PartitionAssignor Assignor { get; init; }

    /// <summary>Whether later messages of a key wait while earlier ones are worked on.</summary>
    public bool KeepsKeyOrder { get; init; }

    /// <summary>Id of the node that coordinates it; null while none does.</summary>
    public string? Coordinator { get; init; }

    /// <summary>Why partitions were last moved, in a sentence; null when they never were.</summary>
    public string? LastRebalance { get; init; }

    /// <summary>When that was.</summary>
    public DateTimeOffset? LastRebalanceAt { get; init; }

    /// <summary>Consumers that have joined.</summary>
    public required IReadOnlyList<ConsumerGroupMember> Members { get; init; }

    /// <summary>Where it stands in every partition that it reads.</summary>
    public required IReadOnlyList<ConsumerGroupPosition> Positions { get; init; }
}

/// <summary>A consumer that has joined a group.</summary>
/// <param name="Id">Given by the server.</param>
/// <param name="InstanceId">Given by itself, when it is to outlive its process.</param>
/// <param name="Host">Where it came from.</param>
/// <param name="Epoch">The group's epoch that it has reached.</param>
/// <param name="Topics">What it wants to read.</param>
/// <param name="Assignment">What it reads.</param>
public sealed record ConsumerGroupMember(string Id, string? InstanceId, string Host, int Epoch, IReadOnlyList<string> Topics, IReadOnlyList<PartitionName> Assignment)
{
    /// <summary>Name and version of its client, as that said them when it joined; null when it said nothing.</summary>
    public string? Client { get; init; }
}

/// <summary>Where a group stands in a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Member">Who reads it; null for nobody, or everybody.</param>
/// <param name="Committed">Everything before it is done; null when the group has not read here, or nobody can say now.</param>
/// <param name="End">Where the partition ends.</param>
/// <param name="Lag">Messages that are not done, those in work among them.</param>
/// <param name="LagAge">Age of the oldest of them.</param>
/// <param name="InFlight">Messages that consumers have now.</param>
/// <param name="Error">Why the figures are missing; null when they are there.</param>
public sealed record ConsumerGroupPosition(PartitionName Partition, string? Member, long? Committed, long End, long Lag, TimeSpan LagAge, int InFlight, string? Error)
{
    /// <summary>Why messages that were given up are not among the dead letters yet, such as a full disk; null when none waits for that. They stay in the partition and are tried again.</summary>
    public string? DeadLetterError { get; init; }
}

/// <summary>A group's position before and after a reset.</summary>
/// <param name="Partition">Number of the partition.</param>
/// <param name="From">Null when the group had no position there.</param>
/// <param name="To">The next offset to read.</param>
public sealed record PositionMove(int Partition, long? From, long To);
