using System.Globalization;
using System.Runtime.InteropServices;
using GoQueue.History.Checking;
using GoQueue.History.Format;
using GoQueue.History.Report;
using GoQueue.History.Report.Page;

namespace GoQueue.Chaos.Runs;

/// <summary>Writes each trial's report next to its history, and the run's report covering all trials.</summary>
internal static class RunReports
{
    public const string FileName = "report.html";

    /// <summary>Rereads the history for the charts, writes the trial's report and returns its entry for the run's report.</summary>
    public static TrialReport WriteTrial(TrialVerdict verdict)
    {
        TrialReport trial = TrialReader.Read(
            verdict.Outcome.Trial.Name,
            verdict.Outcome.HistoryFile,
            verdict.Verdict,
            verdict.Outcome.Folder
        ) with
        {
            Valid = verdict.Valid,
            Reasons =
            [
                .. verdict.Outcome.Violations,
                .. verdict.Outcome.Failure is { } failure ? [failure] : Array.Empty<string>(),
                .. verdict.Verdict.Reasons,
            ],
            Notes = [.. verdict.Notes],
        };
        ReportPage.Write(
            RunOf(trial.Name, [trial with { HistoryFile = Path.GetFileName(verdict.Outcome.HistoryFile) }], [], null),
            Path.Combine(verdict.Outcome.Folder, FileName)
        );
        return trial with { HistoryFile = Path.Combine(trial.Name, Path.GetFileName(verdict.Outcome.HistoryFile)) };
    }

    /// <param name="title">The run's title.</param>
    /// <param name="trials">In the order they ran.</param>
    /// <param name="leftOut">Faults that were not possible here, and why.</param>
    /// <param name="seed">The run's seed; null if the trials share none.</param>
    /// <param name="path">The output path.</param>
    public static void WriteRun(string title, IReadOnlyList<TrialReport> trials, IReadOnlyList<string> leftOut, long? seed, string path) =>
        ReportPage.Write(RunOf(title, trials, leftOut, seed), path);

    private static RunReport RunOf(string title, IReadOnlyList<TrialReport> trials, IReadOnlyList<string> leftOut, long? seed)
    {
        RunDescription? first = trials.Select(trial => trial.Run).FirstOrDefault(run => run is not null);
        (string version, string? commit) = Split(first?.ProductVersion ?? "unknown");
        DateTimeOffset started = first?.Started ?? DateTimeOffset.UtcNow;
        TrialReport? last = trials.LastOrDefault(trial => trial.Run is not null);
        return new RunReport
        {
            Title = title,
            ProductVersion = version,
            Commit = first?.Commit ?? commit,
            Seed = seed ?? (trials.Count == 1 ? first?.Seed : null),
            Started = started,
            Duration = last is null ? TimeSpan.Zero : last.Run!.Started - started + (last.Timeline.Bins.Count * last.Timeline.Width),
            Machine = Machine(),
            LeftOut = leftOut,
            Trials = trials,
        };
    }

    /// <summary>Splits an informational version into version and commit.</summary>
    private static (string Version, string? Commit) Split(string version)
    {
        int plus = version.IndexOf('+', StringComparison.Ordinal);
        return plus < 0 ? (version, null) : (version[..plus], version[(plus + 1)..]);
    }

    private static List<ReportFact> Machine()
    {
        long memory = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        return
        [
            new("processors", Environment.ProcessorCount.ToString(CultureInfo.InvariantCulture)),
            new("memory", string.Create(CultureInfo.InvariantCulture, $"{memory / (double)(1 << 30):0.0} GiB")),
            new("system", RuntimeInformation.OSDescription),
            new("runtime", $"{RuntimeInformation.FrameworkDescription}, {RuntimeInformation.ProcessArchitecture}"),
        ];
    }
}
