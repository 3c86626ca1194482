using System.Text.Json;
using GoQueue.Cli.Tests.Running;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Commands;

public sealed class TopicTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Fact]
    public async Task The_life_of_a_topic()
    {
        string name = broker.NewTopicName();
        CommandOutcome created = await broker.RunAsync(
            "topic",
            "create",
            name,
            "--partitions",
            "5",
            "--retention",
            "2d",
            "--retention-bytes",
            "1GiB",
            "--segment-bytes",
            "2MiB",
            "--cleanup-policy",
            "compact",
            "--max-message-bytes",
            "64KiB",
            "--flush-mode",
            "interval",
            "--flush-interval",
            "200ms",
            "--config",
            "segment.ms=60000",
            "-o",
            "json"
        );
        Assert.Equal(0, created.Code);

        JsonElement settings = JsonDocument.Parse(created.Output).RootElement.GetProperty("settings");
        Assert.Equal(
            """{"retentionMs":172800000,"retentionBytes":1073741824,"segmentBytes":2097152,"segmentMs":60000,"cleanupPolicy":"compact","maxMessageBytes":65536,"flushMode":"interval","flushIntervalMs":200,"replicationFactor":1,"minInSyncReplicas":1,"uncleanLeaderElection":false,"maxAttempts":3,"visibilityMs":30000,"retryBackoffMs":1000,"retryBackoffType":"exponential","deadLetter":true,"deadLetterExpired":false,"timestampType":"create","timestampDifferenceMs":-1,"deduplicationWindowMs":600000,"priorityWeights":"50/25/15/7/3","priorityUnit":"bytes","schemaValidation":"off","schemaSubject":"any","partitioner":"ranges","tracing":"failures","deleteRetentionMs":86400000,"minCompactionLagMs":0,"maxCompactionLagMs":-1,"timestampBeforeMaxMs":-1,"timestampAfterMaxMs":-1,"minCleanableDirtyRatio":0.5,"kafkaHints":"none","keepUnsettled":false,"deleteSettledAfterMs":-1,"releaseSettled":"when-full","jobHistoryMs":0,"tiered":false,"localRetentionMs":86400000,"localRetentionBytes":-1}""",
            JsonSerializer.Serialize(settings)
        );

        CommandOutcome altered = await broker.RunAsync("topic", "alter", name, "--retention", "-1", "-o", "json");
        Assert.Equal(-1, JsonDocument.Parse(altered.Output).RootElement.GetProperty("settings").GetProperty("retentionMs").GetInt64());
        Assert.Equal(
            65536,
            JsonDocument.Parse(altered.Output).RootElement.GetProperty("settings").GetProperty("maxMessageBytes").GetInt64()
        );
        CommandOutcome stale = await broker.RunAsync("topic", "alter", name, "--retention", "1d", "--expected-version", "0");
        Assert.Equal(1, stale.Code);
        Assert.Contains("PRECONDITION_FAILED", stale.Error, StringComparison.Ordinal);

        Assert.Contains(name, (await broker.RunAsync("topic", "list")).Text, StringComparison.Ordinal);
        Assert.Contains("unlimited", (await broker.RunAsync("topic", "describe", name)).Text, StringComparison.Ordinal);
        Assert.Equal(1, (await broker.RunAsync("topic", "create", name)).Code);
        Assert.Equal(0, (await broker.RunAsync("topic", "create", name, "--if-not-exists")).Code);
        Assert.Equal(0, (await broker.RunAsync("topic", "delete", name)).Code);
        Assert.Equal(1, (await broker.RunAsync("topic", "delete", name)).Code);
        Assert.Equal(0, (await broker.RunAsync("topic", "delete", name, "--if-exists")).Code);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Deleting_a_topic_offers_to_delete_its_dead_letter_topic()
    {
        string name = broker.NewTopicName();
        Assert.Equal(0, (await broker.RunAsync("topic", "create", name)).Code);
        Assert.Equal(0, (await broker.RunAsync("topic", "create", $"{name}.dlq")).Code);
        CommandOutcome planned = await broker.RunAsync("topic", "delete", name, "--with-dlq", "--dry-run");
        Assert.Contains($"{name}.dlq", planned.Text, StringComparison.Ordinal);

        CommandOutcome kept = await broker.RunAsync("topic", "delete", name);
        Assert.Contains($"goqueue topic delete {name}.dlq", kept.Error, StringComparison.Ordinal);
        Assert.Equal(0, (await broker.RunAsync("topic", "describe", $"{name}.dlq")).Code);

        Assert.Equal(0, (await broker.RunAsync("topic", "restore", name)).Code);
        Assert.Equal(0, (await broker.RunAsync("topic", "delete", name, "--with-dlq")).Code);
        Assert.Equal(1, (await broker.RunAsync("topic", "describe", name)).Code);
        Assert.Equal(1, (await broker.RunAsync("topic", "describe", $"{name}.dlq")).Code);
        Assert.Equal(0, (await broker.RunAsync("topic", "delete", name, "--with-dlq", "--if-exists")).Code);
    }

    [Fact]
    public async Task Durations_that_were_set_are_printed_with_full_unit_names()
    {
        string topic = broker.NewTopicName();

        Assert.Equal(
            ["retention set to 6 minutes", "visibility set to 1 hour 30 minutes"],
            await DurationsAsync("topic", "create", topic, "--retention", "6m", "--visibility", "90m", "--max-attempts", "4")
        );
        Assert.Equal(
            ["retention set to unlimited", "retry-backoff set to 1 second 500 milliseconds", "deduplication-window set to 0 seconds"],
            await DurationsAsync(
                "topic",
                "alter",
                topic,
                "--retention",
                "-1",
                "--config",
                "retryBackoffMs=1500",
                "--deduplication-window",
                "0"
            )
        );
        Assert.Equal(["retention set to 2 days"], await DurationsAsync("config", "set", "--topic", topic, "retentionHours=48"));
        Assert.Empty(await DurationsAsync("topic", "create", topic, "--retention", "1d", "--if-not-exists"));

        async Task<string[]> DurationsAsync(params string[] command) => (await broker.RunAsync(command)).Error.TrimEnd().Split('\n')[1..];
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_busiest_topics_stand_first_with_their_messages_of_the_last_hour()
    {
        foreach ((string topic, string count) in new[] { ("ranked-a", "1"), ("ranked-b", "3"), ("ranked-c", "2") })
        {
            await broker.RunAsync("topic", "create", topic);
            await broker.RunAsync("produce", topic, "--count", count);
        }

        JsonElement busiest = default;
        await Testing.Eventually.TrueAsync(
            async () =>
                (
                    busiest = JsonDocument
                        .Parse(
                            (
                                await broker.RunAsync("topic", "stats", "--prefix", "ranked-", "--sort", "busy", "--max", "2", "-o", "json")
                            ).Output
                        )
                        .RootElement
                )
                    .GetProperty("unmeasured")
                    .GetInt32() == 0,
            "every leader has answered"
        );

        Assert.Equal(
            [("ranked-b", 3), ("ranked-c", 2)],
            busiest
                .GetProperty("topics")
                .EnumerateArray()
                .Select(static topic => (topic.GetProperty("name").GetString(), topic.GetProperty("lastHourMessages").GetInt32()))
        );
        Assert.Equal(3, busiest.GetProperty("total").GetInt32());
        Assert.Contains("LAST-USED", (await broker.RunAsync("topic", "stats", "--sort", "idle")).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_default_stands_beside_a_setting_that_differs_from_it()
    {
        string topic = await broker.CreateTopicAsync("--max-attempts", "7");

        string[][] lines =
        [
            .. (await broker.RunAsync("topic", "describe", topic))
                .Text.Split('\n')
                .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)),
        ];

        Assert.Contains(lines, static line => line is ["max-attempts", "7", "3"]);
        Assert.Contains(lines, static line => line is ["dead-letter", "true"]);
        Assert.Equal(
            3,
            JsonDocument
                .Parse((await broker.RunAsync("topic", "describe", topic, "-o", "json")).Output)
                .RootElement.GetProperty("defaults")
                .GetProperty("maxAttempts")
                .GetInt32()
        );
    }

    [Fact]
    public async Task A_deleted_topic_comes_back_with_its_messages()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await broker.RunAsync("produce", topic, "-m", "kept");
        await broker.RunAsync("topic", "delete", topic);

        Assert.Contains(topic, (await broker.RunAsync("topic", "deleted")).Text, StringComparison.Ordinal);
        CommandOutcome mistyped = await broker.RunAsync("topic", "restore", topic + "x");
        Assert.Equal(1, mistyped.Code);
        Assert.Contains("goqueue topic deleted", mistyped.Error, StringComparison.Ordinal);
        Assert.Equal(0, (await broker.RunAsync("topic", "create", topic)).Code);
        Assert.Contains("--as NAME", (await broker.RunAsync("topic", "restore", topic)).Error, StringComparison.Ordinal);
        Assert.Equal(0, (await broker.RunAsync("topic", "restore", topic, "--as", topic + "-old")).Code);
        Assert.Equal("kept\n", (await broker.RunAsync("consume", topic + "-old", "--from-beginning", "--max", "1")).Text);
    }

    [Theory]
    [InlineData("maxAttempts of", "topic", "alter", "TOPIC", "--max-attempts", "9")]
    [InlineData("key share of", "topic", "add-partitions", "TOPIC", "--total", "3")]
    [Trait("Speed", "Slow")]
    public async Task A_change_of_a_topic_is_shown_before_it_is_made_and_made_as_shown(string what, params string[] command)
    {
        string topic = await broker.CreateTopicAsync("--partitions", "2");
        command = [.. command.Select(word => word == "TOPIC" ? topic : word)];
        string before = (await broker.RunAsync("topic", "describe", topic)).Text;

        CommandOutcome shown = await broker.RunAsync([.. command, "--dry-run"]);
        Assert.Contains(what, shown.Text, StringComparison.Ordinal);
        Assert.Equal(1, (await broker.RunAsync([.. command, "--plan", "0123456789abcdef"])).Code);
        Assert.Equal(before, (await broker.RunAsync("topic", "describe", topic)).Text);

        string plan = shown.Error.Split("--plan ")[1].Split(' ')[0];
        Assert.Equal(0, (await broker.RunAsync([.. command, "--plan", plan])).Code);
        Assert.NotEqual(before, (await broker.RunAsync("topic", "describe", topic)).Text);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Old_messages_are_deleted_up_to_an_offset_or_a_time()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "2");
        await broker.RunAsync("produce", topic, "-m", "a", "-m", "b", "-m", "c", "-p", "1");

        string shown = (await broker.RunAsync("topic", "delete-messages", topic, "-p", "1", "--before", "2", "--dry-run")).Text;
        Assert.Equal(["1", "0", "2", "2"], shown.Split('\n')[1].Split(' ', StringSplitOptions.RemoveEmptyEntries)[..4]);
        Assert.Equal("a\nb\nc\n", (await broker.RunAsync("consume", topic, "--from-beginning", "--max", "3")).Text);
        // it has shown something else
        Assert.Equal(
            1,
            (
                await broker.RunAsync("topic", "delete-messages", topic, "-p", "1", "--before", "1", "--plan", shown.Split(' ')[^1].Trim())
            ).Code
        );
        Assert.Equal(
            0,
            (
                await broker.RunAsync("topic", "delete-messages", topic, "-p", "1", "--before", "2", "--plan", shown.Split(' ')[^1].Trim())
            ).Code
        );
        Assert.Equal("c\n", (await broker.RunAsync("consume", topic, "--from-beginning", "--max", "1")).Text);
        Assert.Equal(1, (await broker.RunAsync("topic", "delete-messages", topic, "-p", "1", "--before", "4")).Code);
        Assert.Equal(0, (await broker.RunAsync("topic", "delete-messages", topic, "--before-time", "-1h")).Code); // nothing is that old
        Assert.Contains("1       2     3", (await broker.RunAsync("offsets", topic)).Text, StringComparison.Ordinal);
        Assert.Equal(0, (await broker.RunAsync("topic", "delete-messages", topic, "--all")).Code);
        Assert.Contains("1       3     3", (await broker.RunAsync("offsets", topic)).Text, StringComparison.Ordinal);
        foreach (string[] unclear in new[] { [], new[] { "--before", "1" }, ["--all", "--before-time", "now"] })
        {
            Assert.Equal(2, (await broker.RunAsync(["topic", "delete-messages", topic, .. unclear])).Code);
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Offsets_are_shown_in_every_format()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "2");
        await broker.RunAsync("produce", topic, "-m", "a", "-m", "b", "-p", "1");

        Assert.Equal(
            $$"""{"topic":"{{topic}}","partitions":[{"partition":0,"start":0,"end":0,"lastStable":0,"atTime":null},{"partition":1,"start":0,"end":2,"lastStable":2,"atTime":0}]}""",
            JsonSerializer.Serialize(JsonDocument.Parse((await broker.RunAsync("offsets", topic, "--time", "-1h", "-o", "json")).Output))
        );
        Assert.Equal(
            "PARTITION   START   END   END-START\n        0       0     0           0\n        1       0     2           2\n",
            (await broker.RunAsync("offsets", topic)).Text
        );
        Assert.Contains(
            "  - partition: 1\n    start: 0\n    end: 2\n",
            (await broker.RunAsync("offsets", topic, "-o", "yaml")).Text,
            StringComparison.Ordinal
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Names_of_topics_complete_by_asking_the_server_named_on_the_line()
    {
        string topic = await broker.CreateTopicAsync();

        await Eventually.TrueAsync( // a shell waits a moment only, which is over now and then where everything is slow
            async () =>
                (
                    await GoQueueProcess.RunAsync("__complete", "--", "--server", broker.Grpc, "topic", "describe", topic[..^1])
                ).Text.Contains(topic + "\ttopic\n", StringComparison.Ordinal),
            "the name is offered"
        );
        CommandOutcome unreachable = await GoQueueProcess.RunAsync("__complete", "--", "--server", "127.0.0.1:1", "topic", "describe", "t");

        Assert.Equal((0, 0, string.Empty), (unreachable.Code, unreachable.Output.Length, unreachable.Error));
    }

    [UnixFact("bash")]
    public async Task The_commands_that_dev_shows_work()
    {
        string topic = await broker.CreateTopicAsync();

        CommandOutcome published = await Shell.RunAsync(
            $$"""curl -sf http://{{broker.Http}}/v1/topics/{{topic}}/publish -H 'content-type: application/json' -d '{"key":"customer-1","value":"hello"}'"""
        );
        int partition = JsonDocument.Parse(published.Output).RootElement.GetProperty("partition").GetInt32();

        Assert.Equal("customer-1 hello\n", (await broker.RunAsync("consume", topic, "--format", "%k %v\\n")).Text);
        CommandOutcome read = await Shell.RunAsync(
            $"curl -sf 'http://{broker.Http}/v1/topics/{topic}/partitions/{partition}/messages?offset=0'"
        );
        Assert.Equal("hello", JsonDocument.Parse(read.Output).RootElement.GetProperty("messages")[0].GetProperty("value").GetString());
    }
}
