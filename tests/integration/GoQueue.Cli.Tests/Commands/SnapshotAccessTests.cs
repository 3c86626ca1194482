using GoQueue.Cli.Tests.Running;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Commands;

/// <summary>A JSON snapshot keeps a named dead-letter topic unreadable for the users who are denied its sources.</summary>
public sealed class SnapshotAccessTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Theory]
    [InlineData("first", "")]
    [InlineData("second", "old-")]
    [Trait("Speed", "Slow")]
    public async Task A_dead_letter_topic_keeps_its_sources(string name, string prefix)
    {
        using TempFolder folder = new();
        string snapshot = Path.Combine(folder.Path, "snapshot");
        (string source, string deadLetters) = ($"{name}-salaries", $"{name}.dlq");
        await RunAsync("topic", "create", source);
        await RunAsync("topic", "create", deadLetters);
        await RunAsync("group", "create", name, "--topic", source, "--dead-letter-topic", deadLetters);
        await RunAsync("snapshot", "create", snapshot, "--topic", deadLetters, "--format", "json");
        await RunAsync("group", "delete", name);
        await RunAsync("topic", "delete", deadLetters, "--now");

        await RunAsync(["snapshot", "restore", snapshot, .. prefix.Length == 0 ? [] : new[] { "--prefix", prefix }]);
        await RunAsync("acl", "add", "--user", "eve", "--deny", "consume", "--topic", source);

        Assert.Equal((true, false), (await MayReadAsync("ann"), await MayReadAsync("eve")));

        async Task<bool> MayReadAsync(string user) =>
            (await broker.RunAsync("acl", "test", "consume", "--user", user, "--role", "consumer", "--topic", prefix + deadLetters)).Code
            == 0;
    }

    private async Task RunAsync(params string[] arguments)
    {
        CommandOutcome outcome = await broker.RunAsync(arguments);
        Assert.True(outcome.Code == 0, outcome.Error);
    }
}
