using GoQueue.Simulation.Running;
using GoQueue.Simulation.Scenarios;

namespace GoQueue.Simulation.Tests;

/// <summary>
/// Additional fixed seeds. They are not regression tests for particular bugs: any change in the order of events gives a seed a
/// different run. A bug that the simulator finds gets a scripted test in the project that had the bug.
/// </summary>
[Trait("Speed", "Slow")]
public sealed class FixedSeedTests
{
    private static readonly (string Scenario, long[] Seeds)[] Fixed =
    [
        ("lone", [1, 16, 36, 37, 74]),
        ("raft", [5, 10333, 11935, 15573]),
        ("cluster", [2, 50, 88, 101, 120, 318]),
        ("cluster", [392, 960, 7026, 1795284785061, 1795288161089, 1795288669191]),
        ("cluster", [1795297241399, 1795321011660, 1795327566677]),
        ("large", [250, 1795281098029, 1795281098375, 1795288669053, 1795293490542, 1795296578013]),
        ("large", [1795321748941]),
        ("disks", [174, 175, 1795288780229, 1795288890063, 1795293490151, 1795296093124]),
        ("disks", [1795296334443, 1795297120315]),
        ("liveness", [301224, 302343]),
        ("slips", [38, 72, 105, 111, 444]),
        ("members", [36, 1797967052399]),
        ("delays", [6, 16, 54, 59, 358, 982]),
        ("swarm", [100245, 102627, 201612, 300729, 502257, 601047]),
    ];

    public static TheoryData<string, long> Seeds
    {
        get
        {
            TheoryData<string, long> all = [];
            foreach ((string scenario, long[] seeds) in Fixed)
            {
                Array.ForEach(seeds, seed => all.Add(scenario, seed));
            }

            return all;
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_fixed_seed_passes(string scenario, long seed)
    {
        SeedOutcome outcome = SeedRunner.Run(AllScenarios.Named(scenario)[0], (ulong)seed, new RunOptions());

        Assert.True(outcome.Failure is null, $"{outcome.Failure?.Message}; replay: {outcome.Command}");
    }
}
