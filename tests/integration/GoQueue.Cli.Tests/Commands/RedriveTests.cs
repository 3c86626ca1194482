using GoQueue.Cli.Tests.Running;
using GoQueue.Client;
using GoQueue.Core;

namespace GoQueue.Cli.Tests.Commands;

[Collection(nameof(SharedBroker))]
[Trait("Speed", "Slow")]
public sealed class RedriveTests(RunningBroker broker)
{
    [Fact]
    public async Task A_groups_own_dead_letter_topic_is_read_and_redriven_by_source()
    {
        await using GoQueueClient client = GoQueueClient.Connect(broker.Grpc);
        (string orders, string refunds) = (await broker.CreateTopicAsync(), await broker.CreateTopicAsync());
        await client.Groups.CreateAsync(
            new ConsumerGroupDefinition("billing")
            {
                Settings = new() { Topics = [orders, refunds], DeadLetterTopic = "billing.dlq" },
            }
        );
        await DeadLetterAsync(client, orders, "billing", "lamp");
        await DeadLetterAsync(client, refunds, "billing", "chair");

        string peeked = (await broker.RunAsync("dlq", "peek", orders, "--group", "billing")).Text;
        Assert.Contains("lamp", peeked, StringComparison.Ordinal);
        Assert.DoesNotContain("chair", peeked, StringComparison.Ordinal);
        Assert.Contains("--group", (await broker.RunAsync("dlq", "redrive", orders)).Error, StringComparison.Ordinal);
        Assert.StartsWith(
            "1 redriven, 1 skipped",
            (await broker.RunAsync("dlq", "redrive", orders, "--group", "billing")).Error,
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "1 redriven",
            (await broker.RunAsync("dlq", "redrive", "billing.dlq", "--all-groups")).Error,
            StringComparison.Ordinal
        );
        Assert.Equal("lamp\n", (await broker.RunAsync("consume", orders, "--group", "billing", "--max", "1")).Text);
        Assert.Equal("chair\nchair\n", (await broker.RunAsync("consume", refunds, "--group", "audit", "--max", "2")).Text);
    }

    [Fact]
    public async Task The_client_redrives_each_selected_message_once_and_reports_an_undeliverable_one_last()
    {
        await using GoQueueClient client = GoQueueClient.Connect(broker.Grpc);
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await client.Admin.CreateTopicAsync("small", 1, new TopicConfiguration { MaxMessageBytes = 1024 });
        await DeadLetterAsync(client, topic, topic, new string('x', 2000), "a", "b");
        List<string?> redriven = [];
        RedriveOptions options = new() { To = "small", OnRedriven = deadLetter => redriven.Add(deadLetter.Message.ValueText) };

        RedriveReport report = await client.DeadLetters.RedriveAsync(
            topic,
            options with
            {
                Where = static one => one.Message.ValueText == "a",
            }
        );
        GoQueueException failure = await Assert.ThrowsAsync<GoQueueException>(() => client.DeadLetters.RedriveAsync(topic, options));

        Assert.Equal(new RedriveReport(1, 2, 0), report);
        Assert.Equal(ErrorCode.MessageTooLarge, failure.Code);
        Assert.Equal(["a", "b"], redriven);
    }

    private async Task DeadLetterAsync(GoQueueClient client, string topic, string group, params string[] values)
    {
        await broker.RunAsync(["produce", topic, .. values.SelectMany(static value => new[] { "-m", value })]);
        await using GoQueueGroupConsumer worker = client.CreateGroupConsumer(new GroupConsumerOptions { Group = group, Topics = [topic] });
        await foreach (GroupMessage message in worker.ReadAsync().Take(values.Length))
        {
            message.Reject("failed");
        }

        await worker.FlushAsync();
    }
}
