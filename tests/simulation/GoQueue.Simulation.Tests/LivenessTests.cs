using GoQueue.Simulation.Isolation;
using GoQueue.Simulation.Running;
using GoQueue.Simulation.Scenarios;

namespace GoQueue.Simulation.Tests;

public sealed class LivenessTests
{
    /// <summary>A run omits the cases that lack a servable partition, so a few seeds together make every call.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public void Every_call_of_the_broker_has_a_case()
    {
        HashSet<string>? missing = null;
        for (ulong seed = 1; seed <= 5 && missing is not { Count: 0 }; seed++)
        {
            LivenessPhase? phase = null;
            BrokerScenarios.RunLiveness(seed, new RunOptions { Steps = 0 }, static _ => { }, created => phase = created);
            missing = [.. phase!.UncoveredCalls.Where(call => missing?.Contains(call) is not false)];
        }

        Assert.Empty(missing!);
    }

    [Theory]
    [Trait("Speed", "SeedSearch")]
    [InlineData("HideLinks", "A1")]
    [InlineData("RotateController", "A1")]
    [InlineData("IgnoreStalledDisk", "A4")]
    [InlineData("FailPartialList", "A2")]
    [InlineData("OmitUnavailable", "A3")]
    [InlineData("WaitForOutages", "A3")]
    [InlineData("HideNodeProblems", "A4")]
    public void A_planted_bug_violates_its_rule(string bug, string rule) =>
        Assert.Contains(
            rule,
            Enumerable
                .Range(1, 40)
                .Select(seed => SeedRunner.Run(BrokerScenarios.Liveness, (ulong)seed, new RunOptions { Bug = bug }).Failure?.Rule)
        );
}
