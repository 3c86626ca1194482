namespace GoQueue.History.Report;

/// <summary>Client-observed results in time bins of equal length.</summary>
public sealed record Timeline
{
    /// <summary>Length of a bin: a second, or more of a long run.</summary>
    public required TimeSpan Width { get; init; }

    /// <summary>From the start of the history on, without gaps.</summary>
    public required IReadOnlyList<TimelineBin> Bins { get; init; }

    /// <summary>
    /// Partitions that were written to, in order; <see cref="TimelineBin.Partitions"/> has a state for each. At most
    /// <see cref="TimelineBuilder.MaxPartitions"/>.
    /// </summary>
    public required IReadOnlyList<string> Partitions { get; init; }

    /// <summary>When the workload started. Cluster startup and final reads lie outside the workload period.</summary>
    public required TimeSpan WorkFrom { get; init; }

    public required TimeSpan WorkUntil { get; init; }

    /// <summary>The latencies of all successful writes; null if there were none.</summary>
    public required Latencies? Writes { get; init; }

    /// <summary>The number of workload bins in which a write completed or was pending.</summary>
    public int AskedBins => Work.Count(static bin => bin.State != Availability.Idle);

    /// <summary>The fraction of those bins with a successful write; null if there are none.</summary>
    public double? AvailableShare =>
        AskedBins == 0 ? null : (double)Work.Count(static bin => bin.State is Availability.Up or Availability.Partly) / AskedBins;

    /// <summary>The longest time in which every bin had writes and none of them was ok.</summary>
    public TimeSpan LongestOutage
    {
        get
        {
            int longest = 0;
            int now = 0;
            foreach (TimelineBin bin in Work)
            {
                now = bin.State == Availability.Down ? now + 1 : 0;
                longest = Math.Max(longest, now);
            }

            return longest * Width;
        }
    }

    public IEnumerable<TimelineBin> Work =>
        Bins.Skip((int)(WorkFrom / Width)).Take((int)Math.Ceiling(WorkUntil / Width) - (int)(WorkFrom / Width));
}

/// <summary>Latencies in milliseconds. Quantiles are rounded to bucket bounds, which are 25% apart.</summary>
public sealed record Latencies(double P50, double P99, double Max);

/// <summary>Write availability during a bin.</summary>
public enum Availability : byte
{
    /// <summary>No write was attempted.</summary>
    Idle,

    /// <summary>Writes were attempted and none succeeded.</summary>
    Down,

    /// <summary>Some were ok, and some were not.</summary>
    Partly,

    Up,
}

/// <summary>The operations that completed in one time bin.</summary>
public sealed record TimelineBin
{
    public required long WritesOk { get; init; }

    public required long ReadsOk { get; init; }

    /// <summary>The number of definite failures, across all operations.</summary>
    public required long Failed { get; init; }

    /// <summary>The number of unknown outcomes, across all operations.</summary>
    public required long Unknown { get; init; }

    /// <summary>The latencies of successful writes; null if there were none.</summary>
    public required Latencies? Latency { get; init; }

    /// <summary>The availability across all partitions.</summary>
    public required Availability State { get; init; }

    /// <summary>The availability of each partition.</summary>
    public required IReadOnlyList<Availability> Partitions { get; init; }
}
