using System.Diagnostics;
using GoQueue.Simulation.Swarm;

namespace GoQueue.Simulation.Running;

/// <summary>
/// The console: <c>[SEED] [--scenario NAME] [--count N] [--from N] [--fresh] [--seconds S] [--steps N] [--jobs J] [--bug NAME] [--lines N]
/// [--swarm N] [--features A,B] [--history FILE] [--failures FILE] [--watch] [--verbose]</c>. SEED is a number, for every scenario, or
/// <c>scenario-number</c>, which is what a failure prints.
/// </summary>
internal static class SimulationCommand
{
    public static int Run(string[] args)
    {
        CommandOptions? options = CommandOptions.Parse(args);
        if (options is null)
        {
            return 2;
        }

        return options.Seed is { } seed ? Replay(options, seed) : RunMany(options);
    }

    /// <summary>One seed, twice: the second run must be the first again.</summary>
    private static int Replay(CommandOptions options, ulong seed)
    {
        int failures = 0;
        foreach (Scenario scenario in options.Scenarios)
        {
            Stopwatch watch = Stopwatch.StartNew();
            SeedOutcome outcome = SeedRunner.Run(scenario, seed, options.Run, options.Lines);
            Print(outcome, watch.Elapsed);
            SeedOutcome again = SeedRunner.Run(scenario, seed, options.Run, options.Lines);
            bool isSame =
                again.Report?.Digest == outcome.Report?.Digest
                && again.Failure?.Message == outcome.Failure?.Message
                && again.LastEvents == outcome.LastEvents;
            if (!isSame)
            {
                Console.WriteLine(
                    $"NOT DETERMINISTIC: the second run of seed {scenario.Name}-{seed} went another way ({again.Failure?.Message ?? again.Report!.Digest.ToString("x16")})"
                );
            }

            PrintReduced(outcome);
            failures += outcome.Failure is null && isSame ? 0 : 1;
        }

        return failures == 0 ? 0 : 1;
    }

    private static int RunMany(CommandOptions options)
    {
        int failures = 0;
        int count = options.Count ?? (options.IsFresh ? 0 : 100);
        if (options.SwarmCount is { } seeds)
        {
            failures += RunBatch(options with { Scenarios = [SwarmRun.Scenario] }, options.From, seeds, options.Time);
            options = options with { Scenarios = [.. options.Scenarios.Except([SwarmRun.Scenario])] };
        }

        if (count > 0 && options.Scenarios.Count > 0)
        {
            failures += RunBatch(options, options.From, count, options.IsFresh ? null : options.Time);
        }

        if (options.IsFresh)
        {
            failures += RunBatch(
                options,
                (ulong)DateTimeOffset.UtcNow.ToUnixTimeSeconds() * 1000,
                int.MaxValue,
                options.Time ?? TimeSpan.FromSeconds(60)
            );
        }

        return failures == 0 ? 0 : 1;
    }

    private static int RunBatch(CommandOptions options, ulong from, int count, TimeSpan? time)
    {
        SeedBatch batch = new(options.Scenarios, from, count, time ?? TimeSpan.MaxValue, options.Run, options.Jobs);
        Stopwatch watch = Stopwatch.StartNew();
        SwarmCoverage coverage = new();
        SeedOutcome? firstOfSwarm = null;
        batch.Run(outcome =>
        {
            coverage.Add(outcome.Report?.Coverage ?? new());
            firstOfSwarm ??= outcome is { Scenario: "swarm", Failure: not null } ? outcome : null;
            if (outcome.Failure is not null || options.IsVerbose)
            {
                Print(outcome, TimeSpan.Zero);
            }

            if (outcome.Failure is not null && options.FailuresFile is { } file)
            {
                File.AppendAllLines(file, [outcome.Command]);
            }
        });
        foreach (BatchTally tally in batch.Tallies)
        {
            string verdict = tally.Failures == 0 && !tally.ProvesNothing ? "ok   " : "FAIL ";
            string settled = tally.SettledUnderFaults is { } messages ? $", {messages:N0} messages of groups settled under faults" : "";
            string lingered = tally.Lingered is { } times ? $", lingered {times:N0} times" : "";
            Console.WriteLine(
                $"{verdict} simulation {tally.Scenario, -12} seeds {tally.First} to {tally.Last}: {tally.Steps:N0} steps, {tally.SimulatedTime.TotalMinutes:0} simulated minutes, {tally.Failures} failures{settled}{lingered}"
            );
        }

        if (coverage.Messages > 0)
        {
            Console.WriteLine(coverage);
            Console.Write(coverage.IsSufficient ? "" : "FAIL  the swarm hits a pair too rarely, or excuses too many messages\n");
        }

        PrintReduced(firstOfSwarm);
        Console.WriteLine($"      {batch.Tallies.Sum(tally => tally.Runs)} runs in {watch.Elapsed.TotalSeconds:0} s");
        return batch.Tallies.Sum(tally => tally.Failures + (tally.ProvesNothing ? 1 : 0)) + (coverage.IsSufficient ? 0 : 1);
    }

    private static void PrintReduced(SeedOutcome? outcome)
    {
        if (outcome is { Scenario: "swarm", Failure: not null, Options.Features: null })
        {
            SeedOutcome reduced = SeedRunner.Reduce(outcome);
            Console.WriteLine($"with the fewest features: {reduced.Failure?.Message}\nreplay: {reduced.Command}");
        }
    }

    private static void Print(SeedOutcome outcome, TimeSpan time)
    {
        if (outcome.Failure is { } failure)
        {
            Console.WriteLine($"FAILED {outcome.Scenario}-{outcome.Seed}: {failure.Message}");
            Console.WriteLine(outcome.LastEvents);
            if (failure.InnerException is { } cause)
            {
                Console.WriteLine(cause);
            }

            Console.WriteLine($"replay: {outcome.Command}");
        }
        else if (outcome.Report is { } report)
        {
            Console.WriteLine(
                $"ok {report.Scenario}-{report.Seed} {report.Digest:x16} {report.Steps} steps {report.SimulatedTime.TotalSeconds:0.0} s{(time > TimeSpan.Zero ? $" in {time.TotalMilliseconds:0} ms" : "")}: {report.Summary}"
            );
        }
    }
}
