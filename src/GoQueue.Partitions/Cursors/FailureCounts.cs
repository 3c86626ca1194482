namespace GoQueue.Partitions.Cursors;

/// <summary>The number of messages of each <see cref="FailureKind"/> in a cursor.</summary>
public readonly record struct FailureCounts(long Failed, long Snoozed, long Cancelled)
{
    /// <summary>The total length of the ranges' errors.</summary>
    internal long ErrorLength { get; private init; }

    public FailureCounts Add(FailureKind kind, long messages) =>
        kind switch
        {
            FailureKind.Snoozed => this with { Snoozed = Snoozed + messages },
            FailureKind.Cancelled => this with { Cancelled = Cancelled + messages },
            _ => this with { Failed = Failed + messages },
        };

    /// <param name="sign">1 for an added range, and -1 for a removed one.</param>
    internal FailureCounts Add(in FailedMessages run, int sign) =>
        Add(run.Kind, sign * (run.End - run.First)) with
        {
            ErrorLength = ErrorLength + (sign * (run.Error?.Length ?? 0)),
        };
}
