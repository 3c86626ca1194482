using System.Text.Json;
using GoQueue.Cli.Tests.Running;
using GoQueue.Client;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Commands;

/// <summary>Sharing work as a user would: several processes, one killed, and looking after the group.</summary>
public sealed class GroupTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [UnixFact("SIGINT")]
    [Trait("Speed", "Slow")]
    public async Task Two_workers_share_a_topic_and_when_one_is_killed_nothing_is_lost()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "3");
        using GoQueueProcess first = broker.Start("consume", topic, "--group", topic, "--visibility", "2s");
        using GoQueueProcess second = broker.Start("consume", topic, "--group", topic, "--visibility", "2s");
        int sent = 0;
        while (first.OutputSoFar.Length == 0 || second.OutputSoFar.Length == 0)
        {
            await SendAsync(topic, sent++);
        }

        first.Signal("KILL");
        for (int i = 0; i < 10; i++)
        {
            await SendAsync(topic, sent++);
        }

        string[] all = [.. Enumerable.Range(0, sent).Select(i => $"job {i}").Order(StringComparer.Ordinal)];
        await Eventually.TrueAsync(
            () => all.SequenceEqual(Lines(first).Concat(Lines(second)).Distinct().Order(StringComparer.Ordinal)),
            "every job was printed by one of them"
        );
        await Eventually.TrueAsync(async () => await LagAsync() == 0, "the survivor has taken over the leases of the killed worker");

        // An interrupted worker acknowledges what it has printed.
        await SendAsync(topic, sent);
        await Eventually.TrueAsync(() => Lines(second).Contains($"job {sent}"), "the survivor has printed the last job");
        second.Interrupt();
        Assert.Equal(130, (await second.EndAsync()).Code);
        Assert.Equal(0, await LagAsync());

        async Task<long> LagAsync() =>
            (await DescribeAsync(topic))
                .GetProperty("partitions")
                .EnumerateArray()
                .Sum(partition => partition.GetProperty("lag").GetInt64());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Explain_names_whose_reset_skipped_a_message_and_says_that_a_transaction_was_aborted()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await broker.RunAsync("produce", topic, "-m", "a", "-m", "b");
        await using (GoQueueClient client = GoQueueClient.Connect(broker.Grpc))
        {
            await using GoQueueTransaction transaction = await client.Transactions.BeginAsync(topic);
            await transaction.PublishAsync(topic, ProducerMessage.OfText(null, "never"));
            await transaction.AbortAsync();
        }

        await Eventually.TrueAsync(
            async () => (await ExplainAsync(2)).GetProperty("log").GetProperty("state").GetString() == "aborted",
            "the partition has the marker"
        );
        await broker.RunAsync("consume", topic, "--group", topic, "--max", "1");
        Assert.Equal(0, (await broker.RunAsync("group", "reset-offsets", topic, topic, "--to", "latest")).Code);

        Assert.Equal("settled", (await ExplainAsync(0)).GetProperty("groups")[0].GetProperty("state").GetString());
        Assert.StartsWith(
            "127.0.0.1's offset reset",
            (await ExplainAsync(1)).GetProperty("groups")[0].GetProperty("why").GetString(),
            StringComparison.Ordinal
        );

        async Task<JsonElement> ExplainAsync(int offset) =>
            JsonDocument.Parse((await broker.RunAsync("message", "explain", topic, "0", $"{offset}", "-o", "json")).Output).RootElement;
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_member_is_described_with_its_address_and_its_client()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await broker.RunAsync("produce", topic, "-m", "a");
        using GoQueueProcess reader = broker.Start("consume", topic, "--group", topic, "--exclusive");
        await Eventually.TrueAsync(() => reader.OutputSoFar.Length > 0, "it has joined");

        JsonElement member = Assert.Single((await DescribeAsync(topic)).GetProperty("members").EnumerateArray());

        string version = Hosting.VersionCommand.Number;
        Assert.Equal(
            ("127.0.0.1", $"goqueue-dotnet/{version} goqueue-cli/{version}"),
            (member.GetProperty("clientHost").GetString(), member.GetProperty("client").GetString())
        );
    }

    [Theory]
    [InlineData("--exclusive")]
    [InlineData("--key-order")]
    public async Task A_pattern_means_every_topic_whose_name_fits(string kind)
    {
        string one = await broker.CreateTopicAsync("--partitions", "1");
        string other = one + "-b";
        await broker.RunAsync("topic", "create", other);
        await broker.RunAsync("produce", one, "-m", "a");
        await broker.RunAsync("produce", other, "-m", "b");

        CommandOutcome read = await broker.RunAsync("consume", one + "*", "--group", one, kind, "--max", "2");

        Assert.Equal(["a", "b"], read.Text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task What_is_not_acknowledged_goes_back_at_the_end()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await broker.RunAsync("produce", topic, "-m", "a", "-m", "b", "-m", "c");

        Assert.Equal("a\nb\n", (await broker.RunAsync("consume", topic, "--group", topic, "--ack", "none", "--max", "2")).Text);
        Assert.Equal("a\n", (await broker.RunAsync("consume", topic, "--group", topic, "--max", "1")).Text);
        Assert.Equal("b\nc\n", (await broker.RunAsync("consume", topic, "--group", topic, "--timeout", "3s")).Text);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_group_is_listed_described_moved_copied_paused_and_deleted()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await broker.RunAsync("produce", topic, "--count", "5");
        Assert.Equal(0, (await broker.RunAsync("consume", topic, "--group", topic, "--exclusive", "--max", "5")).Code);
        await Eventually.TrueAsync(
            async () => (await DescribeAsync(topic)).GetProperty("members").GetArrayLength() == 0,
            "the member has left"
        );

        JsonElement group = await DescribeAsync(topic);
        Assert.Equal(
            ("exclusive", 5),
            (group.GetProperty("type").GetString(), group.GetProperty("partitions")[0].GetProperty("committed").GetInt64())
        );
        Assert.Contains(topic, (await broker.RunAsync("group", "list")).Text, StringComparison.Ordinal);
        Assert.Contains("last rebalance", (await broker.RunAsync("group", "describe", topic)).Text, StringComparison.Ordinal);

        CommandOutcome dry = await broker.RunAsync("group", "reset-offsets", topic, topic, "--to", "earliest", "--dry-run", "-o", "json");
        Assert.Equal(0, JsonDocument.Parse(dry.Output).RootElement.GetProperty("partitions")[0].GetProperty("to").GetInt64());
        Assert.Equal(5, (await DescribeAsync(topic)).GetProperty("partitions")[0].GetProperty("committed").GetInt64());
        byte[] exported = (await broker.RunAsync("group", "export", topic)).Output;
        Assert.Equal(0, (await broker.RunAsync("group", "reset-offsets", topic, topic, "--to", "earliest")).Code);
        Assert.Equal(0, (await DescribeAsync(topic)).GetProperty("partitions")[0].GetProperty("committed").GetInt64());

        Assert.Equal(0, (await broker.RunWithInputAsync(exported, "group", "import", topic + "-copy")).Code);
        Assert.Equal(5, (await DescribeAsync(topic + "-copy")).GetProperty("partitions")[0].GetProperty("committed").GetInt64());

        Assert.Equal(0, (await broker.RunAsync("group", "pause", topic)).Code);
        Assert.Equal("paused", (await DescribeAsync(topic)).GetProperty("state").GetString());
        Assert.Equal(0, (await broker.RunAsync("group", "resume", topic)).Code);
        Assert.Equal(0, (await broker.RunAsync("group", "delete", topic)).Code);
        CommandOutcome gone = await broker.RunAsync("group", "describe", topic);
        Assert.Equal(1, gone.Code);
        Assert.Contains("UNKNOWN_GROUP", gone.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dead_letters_are_shown_explained_and_sent_again_until_it_was_too_often()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await broker.RunAsync("produce", topic, "-m", "good", "-m", "bad");
        Assert.Contains("has no dead letters", (await broker.RunAsync("dlq", "peek", topic)).Error, StringComparison.Ordinal);
        await RejectAsync(topic, "no number\n   at Parse");

        Assert.DoesNotContain("at Parse", (await broker.RunAsync("dlq", "peek", topic)).Text, StringComparison.Ordinal);
        Assert.Contains("no number", (await broker.RunAsync("dlq", "peek", topic)).Text, StringComparison.Ordinal);
        JsonElement listed = JsonDocument
            .Parse((await broker.RunAsync("dlq", "list", "-o", "json")).Output)
            .RootElement.EnumerateArray()
            .Single(one => one.GetProperty("topic").GetString() == topic + ".dlq");
        Assert.True(listed.GetProperty("oldestSeconds").GetDouble() > 0);
        JsonElement story = JsonDocument
            .Parse((await broker.RunAsync("message", "explain", topic, "0", "1", "--group", topic, "-o", "json")).Output)
            .RootElement;
        Assert.Equal(
            ("readable", "dead-lettered"),
            (story.GetProperty("log").GetProperty("state").GetString(), story.GetProperty("groups")[0].GetProperty("state").GetString())
        );
        Assert.Equal(
            "settled",
            JsonDocument
                .Parse((await broker.RunAsync("message", "explain", topic, "0", "0", "-o", "json")).Output)
                .RootElement.GetProperty("groups")[0]
                .GetProperty("state")
                .GetString()
        );

        Assert.StartsWith(
            "0 redriven, 1 skipped",
            (await broker.RunAsync("dlq", "redrive", topic, "--reason", "something else")).Error,
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "1 redriven",
            (await broker.RunAsync("dlq", "redrive", topic, "--reason", "NUMBER")).Error,
            StringComparison.Ordinal
        );
        await RejectAsync(topic, "no number");
        Assert.Contains(
            "redrive limit reached",
            (await broker.RunAsync("dlq", "redrive", topic, "--max-redrives", "1")).Error,
            StringComparison.Ordinal
        );
        JsonElement letters = JsonDocument.Parse((await broker.RunAsync("dlq", "list", "-o", "json")).Output).RootElement;
        Assert.Equal(
            1,
            letters
                .EnumerateArray()
                .Single(one => one.GetProperty("topic").GetString() == topic + ".dlq")
                .GetProperty("deadLetters")
                .GetInt64()
        );

        JsonElement plan = JsonDocument
            .Parse((await broker.RunAsync("dlq", "redrive", topic, "--max-redrives", "9", "--dry-run", "-o", "json")).Output)
            .RootElement;
        string id = plan.GetProperty("id").ToString();
        Assert.Equal(("planned", 1), (plan.GetProperty("state").GetString(), plan.GetProperty("letters").GetInt32()));
        Assert.Contains("0 of 1", (await broker.RunAsync("dlq", "start", id)).Text, StringComparison.Ordinal);
        await Eventually.TrueAsync(
            async () =>
                JsonDocument
                    .Parse((await broker.RunAsync("dlq", "jobs", "-o", "json")).Output)
                    .RootElement[0]
                    .GetProperty("state")
                    .GetString() == "done",
            "the planned redrive is done"
        );
        Assert.Contains("there is nothing to cancel", (await broker.RunAsync("dlq", "cancel", id)).Error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Explain_does_not_report_an_expired_message_as_waiting()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await broker.RunAsync("produce", topic, "-m", "gone", "--ttl", "1ms");
        await broker.RunAsync("produce", topic, "-m", "stays");
        await broker.RunAsync("group", "create", topic, topic);

        await Eventually.TrueAsync(
            async () =>
            {
                string text = (await broker.RunAsync("message", "explain", topic, "0", "0", "-o", "json")).Text;
                return text.Contains("will not receive it: it has expired", StringComparison.Ordinal);
            },
            "the message has expired"
        );
        await using GoQueueClient client = GoQueueClient.Connect(broker.Grpc);
        Assert.Equal(
            ConsumerGroupMessageState.Skipped,
            (await client.Groups.DescribeMessageAsync(topic, new PartitionName(topic, 0), 0)).State
        );
    }

    [Fact]
    public async Task Explain_does_not_claim_that_a_group_processed_a_message_before_its_start()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await broker.RunAsync("produce", topic, "-m", "before");
        await broker.RunAsync("group", "create", topic, topic, "--start", "latest");

        string text = (await broker.RunAsync("message", "explain", topic, "0", "0", "-o", "json")).Text;

        Assert.Contains("does not know whether the group processed or skipped it", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_group_that_records_redrives_cannot_consume_dead_letters()
    {
        string deadLetters = await broker.CreateTopicAsync() + ".dlq";
        await broker.RunAsync("topic", "create", deadLetters);

        string error = (await broker.RunAsync("consume", deadLetters, "--group", deadLetters)).Error;

        Assert.Contains("cannot have consumers", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Explain_says_of_each_message_what_its_group_does_with_it()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await broker.RunAsync("produce", topic, "-m", "a", "-m", "b", "-m", "c", "-m", "d");
        await using GoQueueClient client = GoQueueClient.Connect(broker.Grpc);
        await using GoQueueGroupConsumer worker = client.CreateGroupConsumer(new GroupConsumerOptions { Group = topic, Topics = [topic] });
        await foreach (GroupMessage message in worker.ReadAsync())
        {
            if (message.Offset == 1)
            {
                message.Ack();
            }
            else if (message.Offset == 2)
            {
                message.Nack(TimeSpan.FromHours(1));
                break;
            }
        }

        await worker.FlushAsync();
        Assert.Equal(["in work", "settled", "waiting"], [await StateAsync(0), await StateAsync(1), await StateAsync(2)]);

        async Task<string> StateAsync(int offset) =>
            JsonDocument
                .Parse((await broker.RunAsync("message", "explain", topic, "0", $"{offset}", "--group", topic, "-o", "json")).Output)
                .RootElement.GetProperty("groups")[0]
                .GetProperty("state")
                .GetString()!;
    }

    [Fact]
    public async Task Options_of_reading_by_offset_and_of_groups_do_not_mix()
    {
        string topic = await broker.CreateTopicAsync();

        Assert.Equal(2, (await broker.RunAsync("consume", topic, "--group", "g", "--offset", "3")).Code);
        Assert.Equal(2, (await broker.RunAsync("consume", topic, "--ack", "none")).Code);
    }

    private static string[] Lines(GoQueueProcess process) => process.OutputSoFar.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Takes everything that is there; "bad" is rejected.</summary>
    private async Task RejectAsync(string topic, string reason)
    {
        await using GoQueueClient client = GoQueueClient.Connect(broker.Grpc);
        await using GoQueueGroupConsumer worker = client.CreateGroupConsumer(new GroupConsumerOptions { Group = topic, Topics = [topic] });
        await foreach (GroupMessage message in worker.ReadAsync())
        {
            if (message.ValueText == "bad")
            {
                message.Reject(reason);
                break;
            }

            message.Ack();
        }

        await worker.FlushAsync();
    }

    private async Task SendAsync(string topic, int number) =>
        Assert.Equal(0, (await broker.RunAsync("produce", topic, "-m", $"job {number}")).Code);

    private async Task<JsonElement> DescribeAsync(string group)
    {
        CommandOutcome outcome = await broker.RunAsync("group", "describe", group, "-o", "json");
        Assert.Equal((0, string.Empty), (outcome.Code, outcome.Code == 0 ? string.Empty : outcome.Error));
        return JsonDocument.Parse(outcome.Output).RootElement;
    }
}
