namespace GoQueue.History.Format;

/// <summary>The filter and limits of every group that uses a topic as a queue (Q13, Q14). Null means no filter or no limit.</summary>
public sealed record QueuePolicy
{
    /// <summary>The keys that the filter matches.</summary>
    public IReadOnlyList<string>? MatchingKeys { get; init; }

    public int? RatePerSecond { get; init; }

    public int? Concurrency { get; init; }

    public int? KeyRatePerSecond { get; init; }

    public int? KeyConcurrency { get; init; }
}
