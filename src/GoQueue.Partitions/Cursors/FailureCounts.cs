namespace GoQueue.Partitions.Cursors;

/// <summary>The number of messages of each <see cref="FailureKind"/> in a cursor.</summary>
public readonly record struct FailureCounts(long Failed, long Snoozed, long Cancelled)
{
    public FailureCounts Add(FailureKind kind, long messages) =>
        kind switch
        {
            FailureKind.Snoozed => this with { Snoozed = Snoozed + messages },
            FailureKind.Cancelled => this with { Cancelled = Cancelled + messages },
            _ => this with { Failed = Failed + messages },
        };
}
