using System.Text.Json;
using GoQueue.Cli.Tests.Running;

namespace GoQueue.Cli.Tests.Commands;

/// <summary>Asking what happened to a message, as a user would.</summary>
public sealed class TraceTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Fact]
    public async Task The_life_of_a_message_is_drawn_as_a_timeline()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1", "--tracing", "100%");
        await broker.RunAsync(
            "produce",
            topic,
            "-m",
            "a",
            "--key",
            "customer-17",
            "--header",
            "traceparent=00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
        );
        Assert.Equal("a\n", (await broker.RunAsync("consume", topic, "--group", topic, "--max", "1")).Text);

        string life = (await broker.RunAsync("trace", "get", topic, "0", "0")).Text;

        string[] steps = life.Split('\n')[4..9];
        Assert.Equal(
            ["received", "stored", "replicated", "leased", "acked"],
            steps.Select(static line => line.Split('|')[2].Trim().Split(' ')[0])
        );
        Assert.Contains($"group {topic}", steps[4], StringComparison.Ordinal);
        Assert.Equal(life, (await broker.RunAsync("trace", "get", "4bf92f3577b34da6a3ce929d0e0e4736")).Text);

        JsonElement found = JsonDocument
            .Parse((await broker.RunAsync("trace", "search", "--topic", topic, "--status", "acked", "--from", "-1h", "-o", "json")).Output)
            .RootElement;
        Assert.Equal("customer-17", Assert.Single(found.GetProperty("messages").EnumerateArray()).GetProperty("key").GetString());
        Assert.Contains("customer-17", (await broker.RunAsync("trace", "list")).Text, StringComparison.Ordinal);
        Assert.Contains("128MiB", (await broker.RunAsync("trace", "stats")).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_was_not_recorded_and_what_names_no_message_is_said()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");

        Assert.Contains("no trace found", (await broker.RunAsync("trace", "get", topic, "0", "7")).Error, StringComparison.Ordinal);
        Assert.Equal(2, (await broker.RunAsync("trace", "get", topic, "0")).Code);
        Assert.Equal(1, (await broker.RunAsync("trace", "get", "nonsense")).Code);
    }
}
