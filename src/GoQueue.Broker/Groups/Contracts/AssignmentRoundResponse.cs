namespace GoQueue.Broker.Groups;

/// <summary>The response to a <see cref="RoundStep"/>.</summary>
public sealed record AssignmentRoundResponse(RoundOutcome Outcome)
{
    public int Generation { get; init; }

    /// <summary>The protocol that all members support and the most prefer.</summary>
    public string Protocol { get; init; } = string.Empty;

    /// <summary>Id of the member that assigns.</summary>
    public string Leader { get; init; } = string.Empty;

    /// <summary>
    /// Entries by member id: all offers in the response to the leader's offer, or the member's assignment, if any, in a sync response.
    /// </summary>
    public IReadOnlyList<RoundPart> Parts { get; init; } = [];
}

/// <summary>The result of a rebalance step. The values are serialized.</summary>
public enum RoundOutcome
{
    Done = 0,

    /// <summary>Other members are still awaited. The member resends the step, which also counts as a heartbeat.</summary>
    Waiting = 1,

    /// <summary>The member's generation is outdated; it must send a new offer.</summary>
    Outdated = 2,
}
