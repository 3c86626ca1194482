using GoQueue.Simulation.Running;
using GoQueue.Simulation.Scenarios;

namespace GoQueue.Simulation.Tests;

public sealed class SettlingScenarioTests
{
    [Fact]
    [Trait("Speed", "Slow")]
    public void Every_way_to_end_a_lease_succeeds_within_a_few_seeds()
    {
        SeedOutcome[] runs =
        [
            .. Enumerable.Range(1, 6).Select(static seed => SeedRunner.Run(BrokerScenarios.Settling, (ulong)seed, new())),
        ];

        Assert.All(runs, static run => Assert.Null(run.Failure));
        Assert.All(["Sqs", "Late", "Snooze", "Retry", "DeadLetter", "Cancel", "Reject"], action =>
            Assert.Contains(runs, run => run.Report!.Summary.Contains($" {action},", StringComparison.Ordinal))
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public void Unique_jobs_have_results_and_duplicates()
    {
        SeedOutcome[] runs = [.. Enumerable.Range(11, 3).Select(static seed => SeedRunner.Run(BrokerScenarios.Unique, (ulong)seed, new()))];

        Assert.All(runs, static run => Assert.Null(run.Failure));
        Assert.Matches(@" [1-9]\d+ results, [1-9]\d+ unique duplicates", string.Concat(runs.Select(static run => run.Report!.Summary)));
    }
}
