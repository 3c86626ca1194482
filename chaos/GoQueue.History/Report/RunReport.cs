using GoQueue.History.Checking;
using GoQueue.History.Format;

namespace GoQueue.History.Report;

/// <summary>
/// The data of a run's report, for one or more trials. Built by <see cref="TrialReader"/> and the harness, and rendered by
/// <see cref="Page.ReportPage"/>.
/// </summary>
public sealed record RunReport
{
    /// <summary>What people call the run: the name of its folder, or of its only trial.</summary>
    public required string Title { get; init; }

    public required string ProductVersion { get; init; }

    public string? Commit { get; init; }

    /// <summary>The seed that reproduces the run; null if the trials come from several runs.</summary>
    public required long? Seed { get; init; }

    public required DateTimeOffset Started { get; init; }

    /// <summary>The wall time of the run; zero if unknown.</summary>
    public TimeSpan Duration { get; init; }

    /// <summary>The command line that reproduces the run; null if unknown.</summary>
    public string? Command { get; init; }

    /// <summary>CPUs, memory, kernel, file system and similar details.</summary>
    public IReadOnlyList<ReportFact> Machine { get; init; } = [];

    /// <summary>What was not done and why: faults that this machine does not allow. Each a sentence.</summary>
    public IReadOnlyList<string> LeftOut { get; init; } = [];

    /// <summary>In the order they ran.</summary>
    public required IReadOnlyList<TrialReport> Trials { get; init; }

    /// <summary>As the worst of the trials; unknown without any.</summary>
    public Validity Valid =>
        Trials.Any(static trial => trial.Valid == Validity.False) ? Validity.False
        : Trials.Count == 0 || Trials.Any(static trial => trial.Valid == Validity.Unknown) ? Validity.Unknown
        : Validity.True;
}

/// <summary>A name-value pair in a report.</summary>
public sealed record ReportFact(string Name, string Value);

/// <summary>The report of one trial.</summary>
public sealed record TrialReport
{
    public required string Name { get; init; }

    /// <summary>The header of its history; null when there was none.</summary>
    public required RunDescription? Run { get; init; }

    /// <summary>The checker's verdict, downgraded by harness observations such as a node crash.</summary>
    public required Validity Valid { get; init; }

    /// <summary>Why it is not valid, each a sentence; the checker's doubts and what the harness saw.</summary>
    public required IReadOnlyList<string> Reasons { get; init; }

    public required Verdict Verdict { get; init; }

    public required Timeline Timeline { get; init; }

    public required IReadOnlyList<FaultReport> Faults { get; init; }

    /// <summary>Workload features that the operation counts do not show, such as acks and idempotence.</summary>
    public required WorkloadTraits Traits { get; init; }

    /// <summary>Events and log lines that belong to findings, by finding.</summary>
    public required IReadOnlyDictionary<Evidence, EvidenceExcerpt> Excerpts { get; init; }

    /// <summary>Human-readable notes, one sentence each.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>Where the history is, as the page should name it; null to leave it out.</summary>
    public string? HistoryFile { get; init; }

    /// <summary>The time from healing until the cluster reported recovery; null if that was not observed.</summary>
    public TimeSpan? Recovered { get; init; }

    public long Operations => Verdict.Asked;
}

/// <summary>What the workload used.</summary>
public sealed record WorkloadTraits
{
    public bool HasAcksAll { get; init; }

    public bool HasAcksLeader { get; init; }

    public bool HasAcksNone { get; init; }

    public bool HasIdempotentSends { get; init; }

    public bool HasFollowerReads { get; init; }
}

/// <summary>One fault and its effect on the clients.</summary>
public sealed record FaultReport
{
    public required int Number { get; init; }

    public required string Fault { get; init; }

    public required IReadOnlyList<string> Targets { get; init; }

    /// <summary>Since the start of the history.</summary>
    public required TimeSpan Begin { get; init; }

    /// <summary>Null: it lasted to the end.</summary>
    public TimeSpan? End { get; init; }

    public required bool TookEffect { get; init; }

    /// <summary>Whether the fault was skipped for lack of a target.</summary>
    public bool IsSkipped { get; init; }

    public string? Proof { get; init; }

    /// <summary>
    /// The longest time without an acknowledged write in any one partition, from the begin until every partition was written again after
    /// the end.
    /// </summary>
    public TimeSpan? LongestStop { get; init; }

    /// <summary>The partition with the longest stall.</summary>
    public string? StoppedPartition { get; init; }

    /// <summary>From the end until a write begun after it was acknowledged in every partition; null when that was not seen.</summary>
    public TimeSpan? WrittenAgainAfter { get; init; }
}

/// <summary>What was going on around a finding.</summary>
/// <param name="Events">Those that the finding names, in their order, as text.</param>
/// <param name="Lines">The nodes' log lines, in time order.</param>
public sealed record EvidenceExcerpt(IReadOnlyList<ExcerptEvent> Events, IReadOnlyList<LogLine> Lines);

/// <summary>One event of a finding.</summary>
public sealed record ExcerptEvent(long Index, TimeSpan Time, int Process, string Type, string Operation, string Text, string? Node);

/// <summary>One line of a node's log.</summary>
/// <param name="Time">Since the start of the history, by the node's clock.</param>
public sealed record LogLine(string Node, TimeSpan Time, string Text);
