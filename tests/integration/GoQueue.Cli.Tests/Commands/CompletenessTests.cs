using System.Text;
using System.Text.Json;
using GoQueue.Cli.Tests.Running;
using GoQueue.Client;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Commands;

/// <summary>Commands that copy, read or count a whole topic leave nothing out silently.</summary>
[Trait("Speed", "Slow")]
public sealed class CompletenessTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Fact]
    public async Task Produce_and_restore_keep_the_input_order_across_priorities()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        string[] priorities = ["background", "low", "normal", "high", "critical"];
        string[] values = [.. Enumerable.Range(0, 40).Select(static i => $"v{i}")];
        string lines = string.Join(
            '\n',
            values.Select((value, i) => $$"""{"key":"k","value":"{{value}}","priority":"{{priorities[i % 5]}}"}""")
        );
        using TempFolder folder = new();

        await broker.RunWithInputAsync(Encoding.UTF8.GetBytes(lines), "produce", topic, "--input", "json");
        await broker.RunAsync("snapshot", "create", folder.Path, "--topic", topic);
        await broker.RunAsync("snapshot", "restore", folder.Path, "--prefix", "copy-");

        Assert.Equal(values, await ValuesAsync(topic));
        Assert.Equal(values, await ValuesAsync("copy-" + topic));
    }

    [Fact]
    public async Task A_snapshot_fails_while_a_transaction_stays_open_and_waits_for_one_that_ends()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await using GoQueueClient client = GoQueueClient.Connect(broker.Grpc);
        await using GoQueueTransaction open = await client.Transactions.BeginAsync("stays-open", TimeSpan.FromMinutes(10));
        await open.PublishAsync(topic, ProducerMessage.OfText(null, "aborted"));
        await broker.RunAsync("produce", topic, "-m", "acknowledged");
        using TempFolder folder = new();

        CommandOutcome failed = await broker.RunAsync("snapshot", "create", folder.Path, "--topic", topic, "--transaction-wait", "200ms");
        Assert.Equal(1, failed.Code);
        Assert.Contains($"the open transaction 'stays-open' blocks {topic}/0", failed.Error, StringComparison.Ordinal);
        Assert.Empty(Directory.EnumerateFileSystemEntries(folder.Path));

        Task<CommandOutcome> waiting = broker.RunAsync("snapshot", "create", folder.Path, "--topic", topic);
        await Eventually.TrueAsync(() => Directory.Exists(Path.Combine(folder.Path, topic)), "the snapshot has reached the topic");
        await open.AbortAsync();
        Assert.Equal(0, (await waiting).Code);
        await broker.RunAsync("snapshot", "restore", folder.Path, "--prefix", "copy-");
        Assert.Equal(["acknowledged"], await ValuesAsync("copy-" + topic));
    }

    [Fact]
    public async Task Commands_that_read_to_the_end_warn_about_an_open_transaction()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        string letters = topic + ".dlq";
        await using GoQueueClient client = GoQueueClient.Connect(broker.Grpc);
        await client.Admin.CreateTopicAsync(letters, 1);
        await using GoQueueTransaction open = await client.Transactions.BeginAsync("hides", TimeSpan.FromMinutes(10));
        await open.PublishAsync(letters, ProducerMessage.OfText(null, "undecided"));

        string[][] commands =
        [
            ["consume", letters],
            ["message", "search", letters],
            ["dlq", "list"],
            ["dlq", "peek", topic],
            ["dlq", "redrive", topic],
        ];
        foreach (string[] command in commands)
        {
            Assert.Contains(
                $"the open transaction 'hides' blocks {letters}/0",
                (await broker.RunAsync(command)).Error,
                StringComparison.Ordinal
            );
        }

        Assert.DoesNotContain(
            "transaction",
            (await broker.RunAsync("consume", letters, "--isolation", "uncommitted")).Error,
            StringComparison.Ordinal
        );
        Assert.DoesNotContain("transaction", (await broker.RunAsync("consume", topic)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Group_list_shows_the_lag_of_all_partitions()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "3");
        await broker.RunAsync("produce", topic, "--count", "5", "--partition", "0");
        await broker.RunAsync("produce", topic, "--count", "70", "--partition", "2");
        await using GoQueueClient client = GoQueueClient.Connect(broker.Grpc);
        await client.Groups.CommitAsync(topic, new Dictionary<PartitionName, long> { [new(topic, 0)] = 2 }, ConsumerGroupType.Shared);

        using JsonDocument listed = JsonDocument.Parse((await broker.RunAsync("group", "list", "--search", topic, "-o", "json")).Output);

        Assert.Equal(73, listed.RootElement[0].GetProperty("lag").GetInt64());
        Assert.Matches(
            @"LAG\s+ACTIVITY\s+CONSUMERS\s+\S+\s+shared\s+empty\s+0\s+73\s+[a-z]+\s+0",
            (await broker.RunAsync("group", "list", "--search", topic)).Text
        );
        Assert.Matches(@"[a-z]+\s+0\s+73", (await broker.RunAsync("group", "stats", "--topic", topic)).Text);
    }

    private async Task<string[]> ValuesAsync(string topic) =>
        (await broker.RunAsync("consume", topic)).Text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
