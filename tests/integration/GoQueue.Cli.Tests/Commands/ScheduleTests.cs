using System.Text.Json;
using GoQueue.Cli.Tests.Running;

namespace GoQueue.Cli.Tests.Commands;

/// <summary>Recurring schedules as a user would.</summary>
[Collection(nameof(SharedBroker))]
public sealed class ScheduleTests(RunningBroker broker)
{
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Upsert_changes_the_timing_and_message_of_a_schedule()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "2");
        Assert.Equal(0, (await broker.RunAsync("schedule", "upsert", topic, "pulse", "--every", "1h", "-m", "old")).Code);
        Assert.Equal(0, (await broker.RunAsync("schedule", "upsert", topic, "pulse", "--every", "1s", "-m", "new")).Code);
        Assert.Equal("new\n", (await broker.RunAsync("consume", topic, "--from-beginning", "--follow", "--max", "1")).Text);
        Assert.Equal(0, (await broker.RunAsync("schedule", "upsert", topic, "pulse", "--every", "1h", "-m", "new")).Code);
    }

    [Fact]
    public async Task A_schedule_publishes_until_it_is_cancelled()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "2");
        Assert.Equal(0, (await broker.RunAsync("schedule", "create", topic, "pulse", "--every", "1s", "-m", "ping", "--key", "k")).Code);
        Assert.Equal("ping\nping\n", (await broker.RunAsync("consume", topic, "--from-beginning", "--follow", "--max", "2")).Text);

        JsonElement list = JsonDocument.Parse((await broker.RunAsync("schedule", "list", topic, "-o", "json")).Output).RootElement;
        Assert.Equal(
            ("pulse", "1s"),
            (
                list.GetProperty("schedules")[0].GetProperty("name").GetString(),
                list.GetProperty("schedules")[0].GetProperty("every").GetString()
            )
        );
        Assert.Equal(
            3,
            JsonDocument
                .Parse((await broker.RunAsync("schedule", "next", topic, "pulse", "--count", "3", "-o", "json")).Output)
                .RootElement.GetProperty("runs")
                .GetArrayLength()
        );
        Assert.Equal(0, (await broker.RunAsync("schedule", "cancel", topic, "pulse")).Code);
        Assert.Equal(1, (await broker.RunAsync("schedule", "cancel", topic, "pulse")).Code);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_rule_is_tried_without_a_schedule()
    {
        string output = (
            await broker.RunAsync(
                "schedule",
                "next",
                "--cron",
                "0 0 1 1 *",
                "--time-zone",
                "europe/berlin",
                "--start-at",
                "2030-06-01",
                "--count",
                "1",
                "-o",
                "json"
            )
        ).Text;
        Assert.Equal("2030-12-31T23:00:00.000Z", JsonDocument.Parse(output).RootElement.GetProperty("runs")[0].GetString());
        Assert.Equal(2, (await broker.RunAsync("schedule", "next")).Code);
        Assert.Equal(2, (await broker.RunAsync("schedule", "next", "--every", "1h", "--cron", "* * * * *")).Code);
    }
}
