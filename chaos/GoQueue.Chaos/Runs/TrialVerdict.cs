using GoQueue.History.Checking;
using GoQueue.History.Events;

namespace GoQueue.Chaos.Runs;

/// <summary>A trial's result: the checker's verdict combined with the harness's own observations.</summary>
internal sealed record TrialVerdict(TrialOutcome Outcome, Verdict Verdict)
{
    // Consumers assign only once, so the checker's default minimum is too high for some operations.
    public const int MinimumOk = 1;

    /// <summary>The report notes when less than this percentage of the planned messages was sent.</summary>
    private const int UsualSendPercent = 75;

    /// <summary>The overall validity. A violation, such as a node crash, invalidates the trial even if no message is lost.</summary>
    public Validity Valid =>
        Verdict.Valid == Validity.False || Outcome.Violations.Count > 0 ? Validity.False
        : Outcome.IsWhole ? Verdict.Valid
        : Validity.Unknown;

    /// <summary>Notes that do not affect the verdict.</summary>
    public IEnumerable<string> Notes =>
        Sent * 100 >= Outcome.DueSends * UsualSendPercent
            ? Outcome.Notes
            : Outcome.Notes.Append(
                $"the producers sent {Sent:N0} of the {Outcome.DueSends:N0} messages expected at their rate: each producer waits for responses, which faults and slow disks delay"
            );

    private long Sent => Verdict.Operations.Where(static count => count.Operation == Operation.Send).Sum(static count => count.Invoked);

    /// <summary>Why it is not valid, a sentence each.</summary>
    public IEnumerable<string> Reasons =>
        [
            .. Verdict.Errors.Select(anomaly => anomaly.Evidence.Count > 0 ? $"{anomaly}: {anomaly.Evidence[0]}" : anomaly.ToString()),
            .. Outcome.Violations,
            .. Outcome.Failure is { } failure ? [failure] : Array.Empty<string>(),
            .. Verdict.Reasons,
        ];

    public static TrialVerdict Of(TrialOutcome outcome) => new(outcome, Check(outcome.HistoryFile));

    /// <summary>Checks a history with this harness's options.</summary>
    public static Verdict Check(string historyFile) =>
        HistoryChecker.CheckFile(historyFile, options => options with { MinimumOk = MinimumOk });
}
