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
}
