namespace GoQueue.History.Generation;

/// <summary>The parameters of a generated history.</summary>
public sealed record ModelOptions
{
    /// <summary>The same history for the same options.</summary>
    public required int Seed { get; init; }

    /// <summary>The number of operations invoked before the final phase; at least 1.</summary>
    public required int Operations { get; init; }

    /// <summary>The number of concurrent clients.</summary>
    public int Clients { get; init; } = 10;

    public int Partitions { get; init; } = 4;

    /// <summary>The percentage of operations with an unknown outcome.</summary>
    public int UnknownPercent { get; init; } = 5;

    /// <summary>Whether to generate only send, poll and end-offset operations with many messages, as in a long chaos run.</summary>
    public bool IsLogOnly { get; init; }
}
