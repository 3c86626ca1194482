namespace GoQueue.History.Events;

/// <summary><c>subscribe</c>: this process becomes a member of a group.</summary>
public sealed record SubscribeValue : OperationValue
{
    public required string Group { get; init; }

    /// <summary>The member ID from the response, if any.</summary>
    public string? Member { get; init; }

    public required IReadOnlyList<string> Topics { get; init; }
}

/// <summary>
/// <c>assignment</c>: an observation that a member received an assignment. It resets the positions of the member's process.
/// </summary>
public sealed record AssignmentValue : OperationValue
{
    public required string Group { get; init; }

    public required long Generation { get; init; }

    public required string Member { get; init; }

    /// <summary>The assigned partitions, with start offsets if they were given.</summary>
    public required IReadOnlyList<PartitionPosition> Partitions { get; init; }

    public override string ToString() => $"{Group} g{Generation} {Member} {Text.Positions(Partitions)}";
}

/// <summary><c>heartbeat</c> and <c>leave</c> of a member.</summary>
public sealed record MembershipValue : OperationValue
{
    public required string Group { get; init; }

    public required string Member { get; init; }

    /// <summary>heartbeat: the member's current generation in the request, and the new one in the response.</summary>
    public long? Generation { get; init; }

    /// <summary>
    /// heartbeat: the partitions that the member owns; omitting one releases it. New assignments are recorded as <c>assignment</c>.
    /// </summary>
    public IReadOnlyList<PartitionPosition>? Owned { get; init; }

    public override string ToString() => $"{Group} g{Generation} {Member}";
}

/// <summary>
/// <c>commit</c>, <c>committed</c>, <c>reset-offsets</c>, and the dump <c>group-offsets</c>. An offset is the next one to read.
/// </summary>
public sealed record GroupOffsetsValue : OperationValue
{
    public required string Group { get; init; }

    /// <summary>Generation the member works under; null for a client that is no member.</summary>
    public long? Generation { get; init; }

    public string? Member { get; init; }

    public required IReadOnlyList<PartitionPosition> Offsets { get; init; }

    public override string ToString() => $"{Group} {Text.Positions(Offsets)}";
}

/// <summary>What one member owns.</summary>
public sealed record MemberState
{
    public required string Member { get; init; }

    public required IReadOnlyList<PartitionPosition> Partitions { get; init; }
}

/// <summary><c>group-state</c>: the members and their partitions, as reported by the coordinator (O6).</summary>
public sealed record GroupStateValue : OperationValue
{
    public required string Group { get; init; }

    public required long Generation { get; init; }

    public required IReadOnlyList<MemberState> Members { get; init; }

    /// <summary>Every partition the group is subscribed to.</summary>
    public required IReadOnlyList<PartitionPosition> Partitions { get; init; }
}
