using System.Text.Json;
using GoQueue.Cli.Tests.Running;

namespace GoQueue.Cli.Tests.Commands;

/// <summary>Publishing for later as a user would.</summary>
[Collection(nameof(SharedBroker))]
public sealed class DelayedTests(RunningBroker broker)
{
    [Fact]
    public async Task A_delayed_message_is_consumed_when_it_is_due()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        Assert.Equal(0, (await broker.RunAsync("produce", topic, "-m", "later", "--delay", "1s")).Code);

        Assert.Equal("later\n", (await broker.RunAsync("consume", topic, "--from-beginning", "--follow", "--max", "1")).Text);
    }

    [Fact]
    public async Task Lists_name_the_producer_by_its_address_while_nobody_is_asked()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await broker.RunAsync("produce", topic, "-m", "later", "--delay", "1h");
        await broker.RunAsync("schedule", "create", topic, "daily", "--every", "1d", "-m", "x");

        Assert.Equal(
            "127.0.0.1",
            JsonDocument
                .Parse((await broker.RunAsync("delayed", "list", topic, "-o", "json")).Output)
                .RootElement.GetProperty("messages")[0]
                .GetProperty("producer")
                .GetString()
        );
        Assert.Equal(
            "127.0.0.1",
            JsonDocument
                .Parse((await broker.RunAsync("schedule", "list", topic, "-o", "json")).Output)
                .RootElement.GetProperty("schedules")[0]
                .GetProperty("producer")
                .GetString()
        );
    }

    [Fact]
    public async Task A_time_without_a_zone_is_utc_with_a_notice_and_a_leap_second_is_the_following_second()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        foreach (
            string[] command in new string[][]
            {
                ["produce", topic, "-m", "x", "--deliver-at", "2099-01-01T09:00:00"],
                ["schedule", "create", topic, "s", "--every", "1h", "-m", "x", "--start-at", "2099-01-01 9:00"],
            }
        )
        {
            CommandOutcome outcome = await broker.RunAsync(command);
            Assert.Equal(0, outcome.Code);
            Assert.Contains("is read as UTC", outcome.Error, StringComparison.Ordinal);
            Assert.Contains("2099-01-01T09:00:00.000Z", outcome.Text + outcome.Error, StringComparison.Ordinal);
        }

        Assert.Equal(0, (await broker.RunAsync("produce", topic, "-m", "x", "--deliver-at", "2098-12-31T23:59:60Z")).Code);
        Assert.Contains(
            "2099-01-01T00:00:00.000Z",
            (await broker.RunAsync("delayed", "list", topic, "-o", "json")).Text,
            StringComparison.Ordinal
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task What_waits_is_listed_moved_and_cancelled()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        JsonElement sent = JsonDocument
            .Parse(
                (
                    await broker.RunAsync(
                        "produce",
                        topic,
                        "-m",
                        "a",
                        "-m",
                        "b",
                        "--key",
                        "k",
                        "--deliver-at",
                        "2099-01-01T00:00:00Z",
                        "-o",
                        "json"
                    )
                ).Output
            )
            .RootElement;
        string[] offsets =
        [
            .. sent.GetProperty("messages").EnumerateArray().Select(static message => message.GetProperty("offset").GetRawText()),
        ];

        Assert.Equal(0, (await broker.RunAsync("delayed", "cancel", topic, "0", offsets[0])).Code);
        Assert.Equal(0, (await broker.RunAsync("delayed", "move", topic, "0", offsets[1], "2098-01-01T00:00:00Z")).Code);
        JsonElement list = JsonDocument.Parse((await broker.RunAsync("delayed", "list", topic, "-o", "json")).Output).RootElement;
        JsonElement left = Assert.Single(list.GetProperty("messages").EnumerateArray());
        Assert.Equal(
            ("b", "k", "2098-01-01T00:00:00.000Z"),
            (left.GetProperty("value").GetString(), left.GetProperty("key").GetString(), left.GetProperty("deliverAt").GetString())
        );

        Assert.Equal(0, (await broker.RunAsync("delayed", "move", topic, "0", offsets[1], "now")).Code);
        Assert.Equal("b\n", (await broker.RunAsync("consume", topic, "--from-beginning", "--follow", "--max", "1")).Text);
        Assert.Equal(1, (await broker.RunAsync("delayed", "cancel", topic, "0", offsets[1])).Code);
        Assert.Equal(2, (await broker.RunAsync("produce", topic, "-m", "x", "--delay", "1s", "--deliver-at", "now")).Code);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Delayed_input_with_ids_may_be_sent_again()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "3");
        string[] command = ["produce", topic, "-m", "a", "-m", "b", "--delay", "1h", "--message-id", "load"];
        Assert.Equal(0, (await broker.RunAsync(command)).Code);
        CommandOutcome again = await broker.RunAsync(command);
        Assert.Contains("2 of them were already scheduled", again.Error, StringComparison.Ordinal);
        Assert.Equal(
            2,
            JsonDocument
                .Parse((await broker.RunAsync("delayed", "stats", topic, "-o", "json")).Text)
                .RootElement.GetProperty("pending")
                .GetInt64()
        );
    }

    [Fact]
    public async Task A_schedule_key_names_what_waits()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "3");
        Assert.Equal(0, (await broker.RunAsync("produce", topic, "-m", "first", "--delay", "1h", "--schedule-key", "reminder")).Code);
        Assert.Equal(0, (await broker.RunAsync("produce", topic, "-m", "second", "--delay", "1h", "--schedule-key", "reminder")).Code);
        Assert.Equal(2, (await broker.RunAsync("produce", topic, "-m", "a", "-m", "b", "--delay", "1h", "--schedule-key", "other")).Code);

        Assert.Equal(0, (await broker.RunAsync("delayed", "move", topic, "now", "--schedule-key", "reminder")).Code);
        Assert.Equal("second\n", (await broker.RunAsync("consume", topic, "--from-beginning", "--follow", "--max", "1")).Text);
        Assert.Equal(1, (await broker.RunAsync("delayed", "cancel", topic, "--schedule-key", "reminder")).Code);
        Assert.Equal(2, (await broker.RunAsync("delayed", "cancel", topic)).Code);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Explain_says_when_a_message_was_due_and_why()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        Assert.Equal(
            0,
            (
                await broker.RunAsync("produce", topic, "-m", "later", "--deliver-at", "2099-01-01T00:00:00Z", "--schedule-key", "new-year")
            ).Code
        );
        Assert.Contains(
            "delivered at 2099-01-01T00:00:00.000Z under schedule key new-year",
            (await broker.RunAsync("message", "explain", topic, "0", "0", "-o", "json")).Text,
            StringComparison.Ordinal
        );

        Assert.Equal(0, (await broker.RunAsync("schedule", "create", topic, "pulse", "--every", "1s", "-m", "ping")).Code);
        string message = (await broker.RunAsync("consume", topic, "--from-beginning", "--follow", "--max", "1", "-o", "json")).Text;
        string offset = JsonDocument.Parse(message).RootElement.GetProperty("offset").GetRawText();
        Assert.Contains(
            "by schedule pulse and was delivered",
            (await broker.RunAsync("message", "explain", topic, "0", offset, "-o", "json")).Text,
            StringComparison.Ordinal
        );

        JsonElement stats = JsonDocument.Parse((await broker.RunAsync("delayed", "stats", topic, "-o", "json")).Text).RootElement;
        Assert.Equal(2, stats.GetProperty("pending").GetInt64());
        Assert.True(stats.GetProperty("delivered").GetInt64() > 0);
    }
}
