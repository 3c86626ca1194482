using System.Text.Json;
using GoQueue.Cli.Tests.Running;

namespace GoQueue.Cli.Tests.Commands;

/// <summary>Looking before acting, and looking for messages.</summary>
public sealed class PlanTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Fact]
    public async Task A_limit_is_shown_and_set_as_shown_or_not_at_all()
    {
        string[] set = ["tenant", "set-quota", "--user", "ann", "--publish-rate", "1MiB"];
        CommandOutcome shown = await broker.RunAsync([.. set, "--dry-run", "-o", "json"]);
        Assert.True(shown.Code == 0, shown.Error);
        JsonElement plan = JsonDocument.Parse(shown.Output).RootElement;
        Assert.Equal("1048576", Assert.Single(plan.GetProperty("changes").EnumerateArray()).GetProperty("to").GetString());
        Assert.Contains($"--plan {plan.GetProperty("id")}", shown.Error, StringComparison.Ordinal);

        Assert.Equal(0, (await broker.RunAsync([.. set, "--plan", plan.GetProperty("id").GetString()!])).Code);
        CommandOutcome again = await broker.RunAsync([.. set, "--plan", plan.GetProperty("id").GetString()!]);
        Assert.Equal(1, again.Code);
        Assert.Contains("PRECONDITION_FAILED", again.Error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Messages_are_found_and_printed_byte_for_byte()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "2");
        await broker.RunAsync("produce", topic, "-m", "one", "-m", "two", "-m", "three", "-p", "1", "--key", "k");

        CommandOutcome found = await broker.RunAsync(
            "message",
            "search",
            topic,
            "--text",
            "t",
            "--oldest-first",
            "--format",
            "%p/%o %v\\n"
        );
        Assert.Equal((0, "1/1 two\n1/2 three\n"), (found.Code, found.Text));
        Assert.Contains("2 found; 3 offsets searched", found.Error, StringComparison.Ordinal);
        Assert.Equal("three", (await broker.RunAsync("message", "get", topic, "1", "2")).Text);
        CommandOutcome none = await broker.RunAsync("message", "get", topic, "0", "0");
        Assert.NotEqual(0, none.Code);
        Assert.NotEmpty(none.Error);
    }
}
