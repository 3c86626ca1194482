namespace GoQueue.History.Format;

/// <summary>
/// The filter and limits of every group that uses a topic as a queue (Q13 to Q16). Null means no filter or no limit. A topic with a policy
/// loses no unsettled message to retention, a purge or a TTL.
/// </summary>
public sealed record QueuePolicy
{
    /// <summary>The keys that the filter matches.</summary>
    public IReadOnlyList<string>? MatchingKeys { get; init; }

    public int? RatePerSecond { get; init; }

    public int? Concurrency { get; init; }

    public int? KeyRatePerSecond { get; init; }

    public int? KeyConcurrency { get; init; }

    /// <summary>The number of failed attempts after which a message is dead-lettered. Null if unknown.</summary>
    public int? MaxAttempts { get; init; }
}
