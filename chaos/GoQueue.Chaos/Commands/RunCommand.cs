using System.Globalization;
using System.Runtime.InteropServices;
using GoQueue.Chaos.Machine;
using GoQueue.Chaos.Nemesis;
using GoQueue.Chaos.Runs;
using GoQueue.Chaos.Schedules;
using GoQueue.Chaos.Workloads;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;
using GoQueue.History.Checking;
using GoQueue.History.Report;

namespace GoQueue.Chaos.Commands;

/// <summary><c>run</c>: runs trials sequentially and prints one line per trial and a summary.</summary>
internal sealed class RunCommand(ChaosOptions options)
{
    private const int MaxReports = 500;

    private readonly CancellationTokenSource stop = new();
    private readonly List<TrialVerdict> judgements = [];
    private readonly List<TrialReport> reports = [];
    private readonly List<string> notPossible = [];

    /// <summary>Returns the exit code: 0 valid, 1 invalid, 2 unknown.</summary>
    public async Task<int> RunAsync()
    {
        using PosixSignalRegistration interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt);
        using PosixSignalRegistration terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Interrupt);
        if (options.Server is { } server && !File.Exists(server))
        {
            throw new HarnessException($"program {server} does not exist");
        }

        if (!IsAttached && options.Server is null && !File.Exists(Path.Combine(options.Bin, "goqueue-server")))
        {
            throw new HarnessException(
                $"goqueue-server was not found in {options.Bin}; build it with `make build`, or specify its folder with --bin"
            );
        }

        if (IsAttached)
        {
            ClusterAccess.Use(options.Attach[0].Address.Scheme, options.AuthorityFile, options.KeyFile);
        }

        int cleaned = await Leftovers.CleanAsync();
        if (cleaned > 0)
        {
            Console.WriteLine($"removed {cleaned} resources left by a killed run");
        }

        MachineCapabilities abilities = options.IsPlain
            ? MachineCapabilities.Plain("excluded by --plain")
            : await MachineCapabilities.OfThisMachineAsync();
        Dictionary<string, string> leftOut = [];
        FaultKind[] possible = [.. Possible(abilities, leftOut)];
        foreach (IGrouping<string, string> left in leftOut.GroupBy(kind => kind.Value, kind => kind.Key))
        {
            notPossible.Add($"{left.Key}: {string.Join(", ", left)}");
            Console.WriteLine($"left out, {notPossible[^1]}");
        }

        FaultKind[] brief = [.. possible.Where(static kind => !kind.IsLasting)];
        IEnumerable<FaultKind> alone = options.Faults.SelectMany(name =>
            name switch
            {
                "none" => [],
                "all" => brief,
                LastingFaults.Selector when possible.Length > brief.Length => possible.Except(brief),
                LastingFaults.Selector => throw new HarnessException("no lasting fault is possible here"),
                _ when options.Faults.Contains("all") && !IsLasting(name) => [],
                IdentityFault.Selector => Catalogue
                    .All.Where(static kind => kind.IsIdentity)
                    .Select(kind => Named(kind.Name, possible, leftOut)),
                _ => [Named(name, possible, leftOut)],
            }
        );
        IEnumerable<Trial> trials = Chosen(TrialsOf([.. alone], brief));
        if (options.IsDryRun)
        {
            foreach (Trial trial in trials)
            {
                Console.WriteLine($"{trial.Name}: {trial.Faults}");
            }

            return 0;
        }

        Console.WriteLine($"seed {options.Seed}, results in {options.Out}");
        Directory.CreateDirectory(options.Out);
        foreach (Trial trial in trials)
        {
            if (stop.IsCancellationRequested)
            {
                break;
            }

            await RunAsync(trial, abilities);
        }

        Orphans.KillAll();
        return Conclude();
    }

    private async Task RunAsync(Trial trial, MachineCapabilities abilities)
    {
        string folder = Path.Combine(options.Out, trial.Name);
        if (File.Exists(Path.Combine(folder, TrialRunner.HistoryFile)))
        {
            throw new UsageException($"{folder} contains the history of an earlier run; specify another folder with --out");
        }

        Console.WriteLine($"{trial.Name} (seed {trial.Seed})");
        // An attached cluster may hold the topic of an earlier run.
        WorkloadPlan work = IsAttached
            ? options.Workload with
            {
                Topic = $"{options.Workload.Topic}-{Environment.ProcessId}-{judgements.Count}",
            }
            : options.Workload;
        TrialRunner runner = new(
            (of, folder) => MakerOf(of, folder, abilities),
            work,
            IsAttached ? options.Attach.Count : options.Nodes,
            options.Settings,
            Console.WriteLine
        );
        TrialOutcome outcome = await runner.RunAsync(trial, folder, stop.Token);
        TrialVerdict verdict = TrialVerdict.Of(outcome);
        judgements.Add(verdict);
        WriteReports(verdict);
        foreach (LastingOutage outage in verdict.Verdict.Outages)
        {
            Console.WriteLine($"  {outage}");
        }

        foreach (string note in verdict.Notes)
        {
            Console.WriteLine($"  note: {note}");
        }

        foreach (string reason in verdict.Reasons.Take(12))
        {
            Console.WriteLine($"  - {reason}");
        }

        foreach (Anomaly information in verdict.Verdict.Anomalies.Where(anomaly => anomaly.Level == AnomalyLevel.Information))
        {
            Console.WriteLine($"  {information}");
        }

        Console.WriteLine(
            $"  {Word(verdict.Valid)}: {string.Join(", ", verdict.Verdict.Operations.Where(count => count.Invoked > 0).Select(count => $"{count.Operation} {count.Ok}/{count.Fail}/{count.Info}"))} (ok/fail/info)"
        );
    }

    /// <summary>
    /// Updates the reports after each trial. In a long soak, the run report drops the oldest valid trials, which keep their own reports.
    /// </summary>
    private void WriteReports(TrialVerdict verdict)
    {
        reports.Add(RunReports.WriteTrial(verdict));
        if (reports.Count > MaxReports && reports.FindIndex(report => report.Valid == Validity.True) is >= 0 and int oldest)
        {
            reports.RemoveAt(oldest);
        }

        RunReports.WriteRun(Path.GetFileName(options.Out), reports, notPossible, options.Seed, ReportFile);
    }

    private bool IsAttached => options.Attach.Count > 0;

    private ITestBedMaker MakerOf(Trial trial, string folder, MachineCapabilities abilities)
    {
        if (IsAttached)
        {
            return new AttachedCluster(options.Attach, folder, options.Workload.Interface == ClientInterface.Kafka);
        }

        Needs needs = trial.Kinds.Aggregate(abilities.Has(Needs.Network) ? Needs.Network : Needs.Nothing, (all, kind) => all | kind.Needs);
        return new TestBedMaker(options.Server ?? options.Bin, folder, RunName.Own, needs, options.Settings, options.Workload.Interface)
        {
            HasStore = options.Workload.IsTiered,
            CliBin = options.Bin,
        };
    }

    /// <summary>Returns the supported faults and records why the others are unsupported.</summary>
    private IEnumerable<FaultKind> Possible(MachineCapabilities abilities, Dictionary<string, string> leftOut)
    {
        bool wantsLasting = options.Faults.Any(IsLasting);
        foreach (FaultKind kind in Catalogue.All.Concat(LastingFaults.All.Where(_ => wantsLasting)))
        {
            if (IsAttached)
            {
                if (kind.Attached(options.Hooks, options.Attach.Count) is { } attached)
                {
                    yield return attached;
                }
                else
                {
                    leftOut.Add(
                        kind.Name,
                        kind.Hooks is { } deeds ? $"no --hook {deeds.Begin} and {deeds.End} given" : "not possible on an attached cluster"
                    );
                }
            }
            else if (kind.Scope == FaultScope.Clients && options.Workload.Interface == ClientInterface.Kafka)
            {
                leftOut.Add(kind.Name, "Kafka clients do not run in separate processes");
            }
            else if (abilities.Obstacle(kind.Needs) is { } obstacle)
            {
                leftOut.Add(kind.Name, obstacle);
            }
            else
            {
                yield return kind;
            }
        }
    }

    /// <param name="alone">Faults that get a trial of their own.</param>
    private IEnumerable<Trial> TrialsOf(FaultKind[] alone, FaultKind[] possible)
    {
        if (options.IsSoak)
        {
            for (int round = 0; ; round++)
            {
                Trial mixture = Trials.Of([], possible, 0, 1, options.Length, unchecked(options.Seed + round) & int.MaxValue).Single();
                yield return mixture with
                {
                    Name = "soak-" + round.ToString(CultureInfo.InvariantCulture),
                };
            }
        }

        if (options.Faults.Contains("none"))
        {
            yield return new Trial("none", [], Mixing.Together, options.Length, options.Seed);
        }

        Trial[] trials = [.. Trials.Of(alone, possible, options.Pairs, options.Mixtures, options.Length, options.Seed)];
        foreach (Trial trial in options.PerTrial > 1 ? Trials.InTurn(trials, options.PerTrial, options.Seed) : trials)
        {
            yield return trial;
        }
    }

    private IEnumerable<Trial> Chosen(IEnumerable<Trial> trials)
    {
        if (options.Only is not { } name)
        {
            return trials;
        }

        Trial[] all = [.. trials];
        return all.Where(trial => trial.Name == name) is var chosen && chosen.Any()
            ? chosen
            : throw new UsageException($"unknown trial '{name}'; available trials: {string.Join(", ", all.Select(trial => trial.Name))}");
    }

    private static bool IsLasting(string name) => name.StartsWith(LastingFaults.Selector, StringComparison.Ordinal);

    private static FaultKind Named(string name, FaultKind[] possible, Dictionary<string, string> leftOut) =>
        possible.FirstOrDefault(kind => kind.Name == name)
        ?? (
            leftOut.TryGetValue(name, out string? reason)
                ? throw new HarnessException($"{name} is not possible here: {reason}")
                : throw new UsageException($"unknown fault '{name}'; see: goqueue verify list")
        );

    /// <summary>Prints the summary line and returns the exit code.</summary>
    private int Conclude()
    {
        // An interrupted soak counts only trials that completed or are invalid.
        TrialVerdict[] counted = options.IsSoak
            ? [.. judgements.Where(verdict => verdict.Outcome.IsWhole || verdict.Valid == Validity.False)]
            : [.. judgements];
        Validity valid =
            counted.Any(trialVerdict => trialVerdict.Valid == Validity.False) ? Validity.False
            : counted.Length == 0
            || counted.Any(judgement => judgement.Valid == Validity.Unknown)
            || (stop.IsCancellationRequested && !options.IsSoak)
                ? Validity.Unknown
            : Validity.True;
        string where =
            counted.Length == 1 ? Path.Combine(counted[0].Outcome.Folder, RunReports.FileName)
            : File.Exists(ReportFile) ? ReportFile
            : options.Out;
        Console.WriteLine(
            $"{Word(valid)}  seed {options.Seed}  {counted.Length} trials  {counted.Sum(judgement => judgement.Verdict.Asked):N0} operations  {counted.Sum(judgement => judgement.Verdict.Broken):N0} anomalies  {where}"
        );
        return valid switch
        {
            Validity.True => 0,
            Validity.False => 1,
            _ => 2,
        };
    }

    private string ReportFile => Path.Combine(options.Out, RunReports.FileName);

    private static string Word(Validity valid) =>
        valid switch
        {
            Validity.True => "valid",
            Validity.False => "invalid",
            _ => "unknown",
        };

    private void Interrupt(PosixSignalContext signal)
    {
        signal.Cancel = true;
        if (stop.IsCancellationRequested)
        {
            return; // it is being cleaned up already
        }

        Console.WriteLine("interrupted: cleaning up and checking the history recorded so far");
        stop.Cancel();
    }
}
