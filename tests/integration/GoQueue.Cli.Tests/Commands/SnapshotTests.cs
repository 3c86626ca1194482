using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using GoQueue.Cli.Tests.Running;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Commands;

public sealed class SnapshotTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Theory]
    [InlineData("native")]
    [InlineData("json")]
    public async Task A_topic_comes_back_with_its_messages_delays_settings_and_groups(string format)
    {
        string topic = await broker.CreateTopicAsync("--partitions", "2", "--timestamps", "append");

        // By a command of its own, to be the first in the log as it is for the group: what a group has done out of order comes again after
        // a restore.
        await broker.RunWithInputAsync(
            """{"key":"a","value":"one","headers":{"trace":["x",null]},"priority":"high"}"""u8.ToArray(),
            "produce",
            topic,
            "--input",
            "json"
        );
        await broker.RunWithInputAsync(
            """
            {"keyBase64":"/w==","valueBase64":"AP8="}
            {"key":"a","value":null}
            {"value":""}
            {"key":"a","value":"two","messageId":"order-7"}
            """u8.ToArray(),
            "produce",
            topic,
            "--input",
            "json"
        );
        await broker.RunAsync("produce", topic, "-m", "later", "--delay", "2h", "--schedule-key", "reminder");
        string group = topic + "-workers";
        Assert.Equal(0, (await broker.RunAsync("consume", topic, "--group", group, "--max", "2")).Code);
        using TempFolder folder = new();
        string backup = Path.Combine(folder.Path, "backup");

        CommandOutcome created = await broker.RunAsync("snapshot", "create", backup, "--topic", topic, "--format", format);
        CommandOutcome refused = await broker.RunAsync("snapshot", "restore", backup);
        CommandOutcome restored = await broker.RunAsync("snapshot", "restore", backup, "--prefix", "old-");

        Assert.Equal((0, string.Empty), (created.Code, created.Code == 0 ? string.Empty : created.Error));
        Assert.Equal(1, refused.Code);
        Assert.Contains($"{topic} already exists", refused.Error, StringComparison.Ordinal);
        Assert.Equal((0, string.Empty), (restored.Code, restored.Code == 0 ? string.Empty : restored.Error));
        Assert.Equal(await MessagesAsync(topic), await MessagesAsync("old-" + topic));
        Assert.Equal(await SettingsAsync(topic), await SettingsAsync("old-" + topic));
        Assert.Equal(0, (await broker.RunAsync("delayed", "cancel", "old-" + topic, "--schedule-key", "reminder")).Code);
        Assert.Equal(await LagAsync(group), await LagAsync("old-" + group));
    }

    [Theory]
    [InlineData("native")]
    [InlineData("json")]
    [Trait("Speed", "Slow")]
    public async Task A_damaged_snapshot_is_refused_before_anything_is_made(string format)
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await broker.RunAsync("produce", topic, "-m", "hello", "--count", "500");
        using TempFolder folder = new();
        string backup = Path.Combine(folder.Path, "backup"),
            file = Path.Combine(backup, topic, format == "json" ? "0.jsonl.gz" : "0.log.gz");
        Assert.Equal(0, (await broker.RunAsync("snapshot", "create", backup, "--topic", topic, "--format", format)).Code);
        byte[] whole = await File.ReadAllBytesAsync(file);
        await File.WriteAllBytesAsync(file, whole[..(whole.Length / 2)]);

        CommandOutcome cut = await broker.RunAsync("snapshot", "restore", backup, "--prefix", "cut-");
        File.Delete(Path.Combine(backup, "snapshot.json"));
        CommandOutcome unfinished = await broker.RunAsync("snapshot", "restore", backup, "--prefix", "cut-");

        Assert.Equal((1, 2), (cut.Code, unfinished.Code));
        Assert.Contains("is corrupt", cut.Error, StringComparison.Ordinal);
        Assert.Contains("does not contain a complete snapshot", unfinished.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("cut-", (await broker.RunAsync("topic", "list")).Text, StringComparison.Ordinal);
    }

    /// <summary>Everything, into another cluster: also what belongs to no topic.</summary>
    [Theory]
    [InlineData("native")]
    [InlineData("json")]
    [Trait("Speed", "Slow")]
    public async Task A_whole_cluster_comes_back_with_schemas_schedules_tenants_and_rules(string format)
    {
        using TempFolder folder = new();
        string backup = Path.Combine(folder.Path, "backup"),
            schema = Path.Combine(folder.Path, "order.avsc"),
            topic = await broker.CreateTopicAsync("--partitions", "2");
        await File.WriteAllTextAsync(schema, "\"long\"");
        foreach (
            string[] arguments in new string[][]
            {
                ["schema", "register", "orders-value", schema],
                ["tenant", "create", "acme-" + format],
                ["acl", "add", "--user", "ann", "--allow", "publish", "--topic", "orders"],
                ["schedule", "create", topic, "nightly", "--cron", "0 3 * * *", "-m", "clean up"],
                ["produce", topic, "-m", "later", "--count", "3", "--delay", "2h"],
                ["snapshot", "create", backup, "--format", format],
            }
        )
        {
            CommandOutcome done = await broker.RunAsync(arguments);
            Assert.True(done.Code == 0, done.Error);
        }

        RunningBroker other = new();
        await other.InitializeAsync();
        CommandOutcome restored = await other.RunAsync("snapshot", "restore", backup);
        Assert.True(restored.Code == 0, restored.Error);

        foreach (string[] question in new string[][] { ["schema", "get", "orders-value"], ["acl", "list"], ["schedule", "list", topic] })
        {
            Assert.Equal((await broker.RunAsync(question)).Text, (await other.RunAsync(question)).Text);
        }

        Assert.Contains("acme-" + format, (await other.RunAsync("tenant", "list")).Text, StringComparison.Ordinal);
        // and the next run of the schedule
        Assert.Equal(
            3 + 1,
            JsonDocument
                .Parse((await other.RunAsync("delayed", "stats", topic, "-o", "json")).Output)
                .RootElement.GetProperty("pending")
                .GetInt64()
        );
        await other.DisposeAsync();
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Restored_schedules_keep_their_meaning_in_old_and_new_backups()
    {
        using TempFolder folder = new();
        string backup = Path.Combine(folder.Path, "backup"),
            topic = await broker.CreateTopicAsync("--partitions", "1");
        string[] options = ["--cron", "0 6 1 * 2", "--start-at", "2040-01-02", "-m", "x", "--header", "goqueue-ttl-ms=777"];
        await RunAsync(["schedule", "create", topic, "new", .. options]);
        await RunAsync(["schedule", "create", topic, "old", "--legacy-cron", .. options]);
        await RunAsync("snapshot", "create", backup, "--topic", topic, "--format", "json");

        // Earlier releases wrote no legacyCron field, and stored unreadable TTL headers.
        string path = Path.Combine(backup, topic, "schedules.jsonl.gz");
        using StreamReader saved = new(new GZipStream(new MemoryStream(await File.ReadAllBytesAsync(path)), CompressionMode.Decompress));
        string lines = await saved.ReadToEndAsync();
        Assert.Contains("\"legacyCron\":true,", lines, StringComparison.Ordinal);
        await using (StreamWriter edited = new(new GZipStream(File.Create(path), CompressionMode.Compress)))
        {
            await edited.WriteAsync(
                lines
                    .Replace("\"legacyCron\":true,", string.Empty, StringComparison.Ordinal)
                    .Replace("\"777\"", "\"soon\"", StringComparison.Ordinal)
            );
        }

        await RunAsync("topic", "delete", topic);
        await RunAsync("snapshot", "restore", backup);

        Assert.Contains("2040-01-03", await RunAsync("schedule", "next", topic, "new", "--count", "1"), StringComparison.Ordinal);
        Assert.Contains("2040-05-01", await RunAsync("schedule", "next", topic, "old", "--count", "1"), StringComparison.Ordinal);
        await RunAsync("topic", "delete", topic);

        async Task<string> RunAsync(params string[] arguments)
        {
            CommandOutcome outcome = await broker.RunAsync(arguments);
            Assert.True(outcome.Code == 0, outcome.Error);
            return outcome.Text;
        }
    }

    [Theory]
    [InlineData("native")]
    [InlineData("json")]
    [Trait("Speed", "Slow")]
    public async Task A_restore_keeps_messages_that_exceed_a_later_size_limit(string format)
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        using TempFolder folder = new();
        await SucceedAsync("produce", topic, "-m", Convert.ToHexString(RandomNumberGenerator.GetBytes(4000)));
        await SucceedAsync("topic", "alter", topic, "--max-message-bytes", "1KiB", "--schema-validation", "enforce");

        string notices = await SucceedAsync("snapshot", "create", folder.Path, "--topic", topic, "--format", format);
        await SucceedAsync("snapshot", "restore", folder.Path, "--prefix", "old-");

        Assert.Contains("not in the snapshot: ", notices, StringComparison.Ordinal);
        Assert.Equal(await MessagesAsync(topic), await MessagesAsync("old-" + topic));
        Assert.Equal(await SettingsAsync(topic), await SettingsAsync("old-" + topic));
    }

    /// <summary>The restore stops at its second topic, whose tenant is missing.</summary>
    [Theory]
    [InlineData("native")]
    [InlineData("json")]
    [Trait("Speed", "Slow")]
    public async Task The_same_command_resumes_an_interrupted_restore(string format)
    {
        string tenant = "zeta-" + format;
        string[] topics = [await broker.CreateTopicAsync("--partitions", "1"), tenant + "/jobs"];
        using TempFolder folder = new();
        await SucceedAsync("tenant", "create", tenant);
        await SucceedAsync("topic", "create", topics[1], "--partitions", "1");
        await Task.WhenAll(topics.Select(topic => SucceedAsync("produce", topic, "-m", "once")));
        await SucceedAsync("snapshot", "create", folder.Path, "--topic", topics[0], "--topic", topics[1], "--format", format);
        await Task.WhenAll(topics.Select(topic => SucceedAsync("topic", "delete", topic)));
        await SucceedAsync("tenant", "delete", tenant);

        Assert.NotEqual(0, (await broker.RunAsync("snapshot", "restore", folder.Path)).Code);
        await SucceedAsync("tenant", "create", tenant);
        string notices = await SucceedAsync("snapshot", "restore", folder.Path);

        Assert.Contains($"{topics[0]}: already restored", notices, StringComparison.Ordinal);
        Assert.All(await Task.WhenAll(topics.Select(MessagesAsync)), static messages => Assert.Single(messages));
        Assert.Contains("already exist", (await broker.RunAsync("snapshot", "restore", folder.Path)).Error, StringComparison.Ordinal);
    }

    /// <summary>The restore stops after the messages, because a different group differs from the restored one only in case.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_failed_JSON_restore_enables_validation_and_is_replaced_by_the_next_run()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        using TempFolder folder = new();
        await SucceedAsync("produce", topic, "-m", "once");
        await SucceedAsync("consume", topic, "--group", "readers", "--max", "1");
        await SucceedAsync("topic", "alter", topic, "--schema-validation", "enforce");
        await SucceedAsync("snapshot", "create", folder.Path, "--topic", topic, "--format", "json");
        await SucceedAsync("consume", topic, "--group", "OLD-readers", "--max", "1");

        Assert.NotEqual(0, (await broker.RunAsync("snapshot", "restore", folder.Path, "--prefix", "old-")).Code);
        Assert.Equal(await SettingsAsync(topic), await SettingsAsync("old-" + topic));
        await SucceedAsync("group", "delete", "OLD-readers");
        await SucceedAsync("snapshot", "restore", folder.Path, "--prefix", "old-");

        Assert.Single(await MessagesAsync("old-" + topic));
        Assert.Equal(0, await LagAsync("old-readers"));
    }

    /// <summary>Returns the command's notices.</summary>
    private async Task<string> SucceedAsync(params string[] arguments)
    {
        CommandOutcome outcome = await broker.RunAsync(arguments);
        Assert.True(outcome.Code == 0, outcome.Error);
        return outcome.Error;
    }

    private async Task<string[]> MessagesAsync(string topic)
    {
        CommandOutcome consumed = await broker.RunAsync("consume", topic, "--from-beginning", "-o", "json");
        return
        [
            .. consumed
                .Text.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(line =>
                {
                    JsonObject message = JsonNode.Parse(line)!.AsObject();
                    _ = message.Remove("topic") && message.Remove("offset");
                    return message.ToJsonString();
                })
                .Order(StringComparer.Ordinal),
        ];
    }

    private async Task<string> SettingsAsync(string topic) =>
        JsonDocument
            .Parse((await broker.RunAsync("topic", "describe", topic, "-o", "json")).Output)
            .RootElement.GetProperty("settings")
            .GetRawText();

    private async Task<long> LagAsync(string group) =>
        JsonDocument
            .Parse((await broker.RunAsync("group", "describe", group, "-o", "json")).Output)
            .RootElement.GetProperty("partitions")
            .EnumerateArray()
            .Sum(position => position.GetProperty("lag").GetInt64());
}
