namespace GoQueue.History.Checking;

/// <summary>The overall result of a check.</summary>
public enum Validity : byte
{
    /// <summary>The run had enough activity and violated no guarantee.</summary>
    True,

    /// <summary>A guarantee was violated.</summary>
    False,

    /// <summary>No violation was found, but the evidence is insufficient. This counts as a failed run.</summary>
    Unknown,
}

/// <summary>Whether an anomaly violates a guarantee.</summary>
public enum AnomalyLevel : byte
{
    /// <summary>Reported, but not a violation.</summary>
    Information,

    /// <summary>A violated guarantee.</summary>
    Error,
}

/// <summary>What one kind of anomaly is.</summary>
/// <param name="Id">As in the table of the reference: L1, T4, ...</param>
/// <param name="Level">
/// The default level. Some findings are informational in modes with weaker guarantees, as <paramref name="Words"/> explains.
/// </param>
public sealed record AnomalyDefinition(string Id, string Name, AnomalyLevel Level, string Words);

/// <summary>One finding, so that a person can look it up in the history.</summary>
public sealed record Evidence
{
    /// <summary>Indexes of the events that show it, the first one first.</summary>
    public required IReadOnlyList<long> Events { get; init; }

    public string? Topic { get; init; }

    public int? Partition { get; init; }

    public long? Offset { get; init; }

    /// <summary>The finding in one sentence.</summary>
    public required string Text { get; init; }

    public override string ToString() => $"{Text} (events {string.Join(", ", Events)})";
}

/// <summary>All findings of one kind and level.</summary>
public sealed record Anomaly
{
    public required AnomalyDefinition Definition { get; init; }

    /// <summary>The level of these findings.</summary>
    public required AnomalyLevel Level { get; init; }

    public required long Count { get; init; }

    /// <summary>The first ones, at most <see cref="CheckOptions.MaxEvidence"/>.</summary>
    public required IReadOnlyList<Evidence> Evidence { get; init; }

    public override string ToString() =>
        $"{Definition.Id} {Definition.Name}: {Count}{(Level == AnomalyLevel.Error ? "" : " (for information)")}";
}

/// <summary>The outcome counts of one kind of operation.</summary>
public sealed record OperationCount(Events.Operation Operation, long Invoked, long Ok, long Fail, long Info);

/// <summary>The result of checking a history.</summary>
public sealed record Verdict
{
    public required Validity Valid { get; init; }

    /// <summary>Why it is unknown, or would be if it were not false. Each a sentence.</summary>
    public required IReadOnlyList<string> Reasons { get; init; }

    /// <summary>In the order of the catalog, errors before information of the same id.</summary>
    public required IReadOnlyList<Anomaly> Anomalies { get; init; }

    /// <summary>The operation counts, in the order of the format's table: requests first, then observations.</summary>
    public required IReadOnlyList<OperationCount> Operations { get; init; }

    /// <summary>One entry for each lasting fault.</summary>
    public IReadOnlyList<LastingOutage> Outages { get; init; } = [];

    /// <summary>The number of events checked.</summary>
    public required long Events { get; init; }

    /// <summary>The number of operations that clients invoked, as shown in all summaries.</summary>
    public long Asked => Operations.Sum(static count => count.Invoked);

    /// <summary>The number of findings that violate a guarantee.</summary>
    public long Broken => Errors.Sum(static anomaly => anomaly.Count);

    public IEnumerable<Anomaly> Errors => Anomalies.Where(static anomaly => anomaly.Level == AnomalyLevel.Error);

    public override string ToString() =>
        $"valid: {Valid.ToString().ToLowerInvariant()}; {Events} events"
        + string.Concat(Anomalies.Select(static anomaly => $"; {anomaly}"))
        + string.Concat(Reasons.Select(static reason => $"; {reason}"));
}
