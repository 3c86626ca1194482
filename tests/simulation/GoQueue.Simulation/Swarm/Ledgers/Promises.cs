namespace GoQueue.Simulation.Swarm.Ledgers;

/// <summary>The settings of a run that the rules check. Times are in ms.</summary>
internal sealed record Promises
{
    public required bool DeadLettersExpired { get; init; }

    /// <summary>Null if the topic keeps its unsettled messages.</summary>
    public required long? Retention { get; init; }

    public required long Tombstones { get; init; }

    public required int MaxAttempts { get; init; }

    /// <summary>Returns the shortest backoff after a number of failures.</summary>
    public required Func<int, double> Backoff { get; init; }

    /// <summary>Deliveries per ms, or null.</summary>
    public required double? Rate { get; init; }

    public required double? KeyRate { get; init; }

    public required int? Concurrency { get; init; }

    public required int? KeyConcurrency { get; init; }
}
