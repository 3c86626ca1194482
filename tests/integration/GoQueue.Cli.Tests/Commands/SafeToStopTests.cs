using GoQueue.Cli.Tests.Running;

namespace GoQueue.Cli.Tests.Commands;

public sealed class SafeToStopTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Fact]
    public async Task Without_a_node_the_command_checks_the_node_that_it_is_connected_to()
    {
        CommandOutcome outcome = await broker.RunAsync("cluster", "safe-to-stop", "--wait", "30s");

        Assert.True(outcome.Code == 0, outcome.Error);
        Assert.Contains("node-1", outcome.Error, StringComparison.Ordinal);
    }
}
