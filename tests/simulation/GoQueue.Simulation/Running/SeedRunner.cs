using GoQueue.Simulation.Swarm;
using GoQueue.Simulation.Swarm.Ledgers;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Running;

/// <summary>The outcome of one seed: a report, or the failure with the last events before it.</summary>
internal sealed record SeedOutcome(
    string Scenario,
    ulong Seed,
    RunOptions Options,
    RunReport? Report,
    SimulationFailure? Failure,
    string LastEvents
)
{
    /// <summary>The one command that runs this again.</summary>
    public string Command => Arguments.Contains(' ') ? $"make sim SEED=\"{Arguments}\"" : $"make sim SEED={Arguments}";

    /// <summary>The same for the program itself.</summary>
    public string Arguments
    {
        get
        {
            string steps = Options.Steps == new RunOptions().Steps ? "" : $" --steps {Options.Steps}";
            string bug = Options.Bug.Length == 0 ? "" : $" --bug {Options.Bug}";
            string journal = Options.UsesJournal ? " --journal" : "";
            string outside = Options.IsJudgedByHistoryAlone ? " --outside" : "";
            string features = Options.Features is null ? "" : $" --features {string.Join(',', Options.Features)}";
            return $"{Scenario}-{Seed}{steps}{bug}{journal}{outside}{features}";
        }
    }
}

/// <summary>Runs single seeds, on the calling thread.</summary>
internal static class SeedRunner
{
    public static SeedOutcome Run(Scenario scenario, ulong seed, RunOptions options, int lines = 60)
    {
        SimulationLoop? loop = null;
        try
        {
            RunReport report = scenario.Run(seed, options, built =>
            {
                loop = built;
                loop.Trace.Keep(lines);
            });
            return new SeedOutcome(scenario.Name, seed, options, report, null, "");
        }
        catch (SimulationFailure failure)
        {
            return new SeedOutcome(scenario.Name, seed, options, null, failure, Last(loop, lines));
        }
        catch (Exception failure)
        {
            return new SeedOutcome(
                scenario.Name,
                seed,
                options,
                null,
                new SimulationFailure("harness", failure.ToString(), failure),
                Last(loop, lines)
            );
        }
    }

    /// <summary>Returns the run of a failed swarm seed with the fewest features that breaks the same rule.</summary>
    public static SeedOutcome Reduce(SeedOutcome failed)
    {
        return RunWith(
            FeatureSets.Reduce(failed.Options.Features ?? FeatureSets.Draw(failed.Seed), fewer =>
                RunWith(fewer).Failure?.Rule == failed.Failure!.Rule
            )
        );

        SeedOutcome RunWith(SortedSet<Feature> features) =>
            Run(SwarmRun.Scenario, failed.Seed, failed.Options with { Features = features }, lines: 0);
    }

    private static string Last(SimulationLoop? loop, int lines) => loop is null ? "" : loop.Trace.Newest(lines) + loop.Describe?.Invoke();
}
