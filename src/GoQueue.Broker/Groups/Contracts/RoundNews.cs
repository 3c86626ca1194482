namespace GoQueue.Broker.Groups;

/// <summary>The answer to a <see cref="RoundStep"/>.</summary>
public sealed record RoundNews(RoundOutcome Outcome)
{
    public int Generation { get; init; }

    /// <summary>The one that all members offered and most like best.</summary>
    public string Protocol { get; init; } = string.Empty;

    /// <summary>Id of the member that assigns.</summary>
    public string Leader { get; init; } = string.Empty;

    /// <summary>By the ids of members. For the leader's offer, those of all; for a sync, the member's share if it has one.</summary>
    public IReadOnlyList<RoundPart> Parts { get; init; } = [];
}

/// <summary>Numbers are part of formats.</summary>
public enum RoundOutcome
{
    Done = 0,

    /// <summary>Others are waited for: the member says the same again, which also keeps it alive.</summary>
    Waiting = 1,

    /// <summary>Its round is over: it has to offer again.</summary>
    Outdated = 2,
}
