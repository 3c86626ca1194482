using System.Text.Json;

namespace GoQueue.Cli.Tests.Commands;

[Collection(nameof(SharedBroker))]
public sealed class JobCommandTests(RunningBroker broker)
{
    [Fact]
    public async Task Jobs_are_counted_listed_cancelled_and_dead_lettered()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");

        await broker.RunAsync("produce", topic, "--max-attempts", "7", "-m", "first", "-m", "second", "-m", "third");
        await broker.RunAsync("group", "create", topic, topic, "--rate", "600/m", "--burst", "10");

        Assert.Contains("second", (await broker.RunAsync("job", "list", topic, "--state", "waiting")).Text, StringComparison.Ordinal);
        Assert.Equal(7, (await JsonAsync("job", "get", topic, topic, "0/1")).GetProperty("maxAttempts").GetInt32());
        Assert.Equal(3, await ChangedAsync("cancel", "--state", "waiting", "--dry-run"));
        Assert.Equal(1, await ChangedAsync("cancel", "0/0"));
        Assert.Equal(1, await ChangedAsync("dead-letter", "0/0", "0/1", "--reason", "no such address"));
        Assert.Equal(0, await ChangedAsync("retry", "0/2"));

        JsonElement counts = (await JsonAsync("job", "counts", topic)).GetProperty("counts");
        Assert.Equal((1, 1), (counts.GetProperty("waiting").GetInt32(), counts.GetProperty("dead").GetInt32()));
        Assert.Contains("no such address", (await broker.RunAsync("job", "list", topic, "--state", "dead")).Text, StringComparison.Ordinal);
        Assert.NotEqual(0, (await broker.RunAsync("job", "cancel", topic, topic, "0/99")).Code);
        Assert.NotEqual(0, (await broker.RunAsync("job", "cancel", topic, topic)).Code);

        async Task<int> ChangedAsync(string action, params string[] arguments) =>
            (await JsonAsync(["job", action, topic, topic, .. arguments])).GetProperty("changed").GetInt32();
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_paused_schedule_runs_on_request()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await broker.RunAsync("schedule", "create", topic, "report", "--cron", "0 9 29 2 *", "-m", "build it");

        Assert.True((await JsonAsync("schedule", "pause", topic, "report")).GetProperty("paused").GetBoolean());
        Assert.Equal(JsonValueKind.String, (await JsonAsync("schedule", "run", topic, "report")).GetProperty("lastRun").ValueKind);
        Assert.Contains(
            "build it",
            (await broker.RunAsync("consume", topic, "--group", topic, "--max", "1")).Text,
            StringComparison.Ordinal
        );
        Assert.False((await JsonAsync("schedule", "resume", topic, "report")).GetProperty("paused").GetBoolean());
    }

    private async Task<JsonElement> JsonAsync(params string[] arguments) =>
        JsonElement.Parse((await broker.RunAsync([.. arguments, "-o", "json"])).Output);
}
