using System.Collections.Concurrent;
using System.Text.Json;
using GoQueue.Cli.Tests.Running;
using GoQueue.Client;
using GoQueue.Core;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Commands;

/// <summary>Transactions with the client of .NET against a real broker, and looking after them.</summary>
public sealed class TransactionTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Fact]
    public async Task An_open_transaction_is_found_described_and_aborted()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await using GoQueueClient client = GoQueueClient.Connect(broker.Grpc);
        await using GoQueueTransaction transaction = await client.Transactions.BeginAsync(topic);
        await transaction.PublishAsync(topic, ProducerMessage.OfText(null, "never"));
        await broker.RunAsync("produce", topic, "-m", "behind it");

        Assert.Contains(topic, (await broker.RunAsync("txn", "list")).Text, StringComparison.Ordinal);
        JsonElement described = JsonDocument.Parse((await broker.RunAsync("txn", "describe", topic, "-o", "json")).Output).RootElement;
        Assert.Equal(
            ("ongoing", 2),
            (described.GetProperty("state").GetString(), described.GetProperty("partitions")[0].GetProperty("messagesBehind").GetInt64())
        );
        Assert.Contains("LAST-STABLE", (await broker.RunAsync("txn", "describe", topic)).Text, StringComparison.Ordinal);

        Assert.Equal(0, (await broker.RunAsync("txn", "abort", topic)).Code);

        Assert.Equal("behind it\n", (await broker.RunAsync("consume", topic, "--max", "1")).Text);
        Assert.Equal(ErrorCode.TransactionEnded, (await Assert.ThrowsAsync<GoQueueException>(() => transaction.CommitAsync())).Code);
        Assert.NotEqual(0, (await broker.RunAsync("txn", "abort", topic)).Code);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Many_transactions_of_one_id_follow_each_other_and_a_disposed_one_leaves_nothing()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "3");
        await using GoQueueClient client = GoQueueClient.Connect(broker.Grpc);
        for (int i = 0; i < 20; i++)
        {
            await using GoQueueTransaction transaction = await client.Transactions.BeginAsync(topic);
            await transaction.PublishAsync(topic, [.. Enumerable.Range(0, 10).Select(n => ProducerMessage.OfText($"key{n}", $"{i}"))]);
            if (i % 2 == 0)
            {
                await transaction.CommitAsync();
            }
        }

        string[] read = (await broker.RunAsync("consume", topic)).Text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(
            Enumerable.Range(0, 10).SelectMany(i => Enumerable.Repeat($"{i * 2}", 10)).Order(StringComparer.Ordinal),
            read.Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task A_failure_inside_makes_the_commit_an_abort()
    {
        string topic = await broker.CreateTopicAsync("--partitions", "1");
        await using GoQueueClient client = GoQueueClient.Connect(broker.Grpc);
        GoQueueTransaction transaction = await client.Transactions.BeginAsync(topic);
        await transaction.PublishAsync(topic, ProducerMessage.OfText(null, "never"));
        Assert.Equal(
            ErrorCode.UnknownTopic,
            (
                await Assert.ThrowsAsync<GoQueueException>(() =>
                    transaction.PublishAsync("no-such-topic", ProducerMessage.OfText(null, "x"))
                )
            ).Code
        );

        Assert.Equal(ErrorCode.UnknownTopic, (await Assert.ThrowsAsync<GoQueueException>(() => transaction.CommitAsync())).Code);

        Assert.Empty((await broker.RunAsync("consume", topic)).Text);
    }

    /// <summary>Two pipelines share a group; handlers fail now and then, and one pipeline is stopped and replaced in the middle.</summary>
    [Theory]
    [InlineData(ConsumerGroupType.Shared)]
    [InlineData(ConsumerGroupType.Exclusive)]
    [Trait("Speed", "Slow")]
    public async Task What_is_consumed_is_produced_exactly_once(ConsumerGroupType type)
    {
        string source = await broker.CreateTopicAsync("--partitions", "3", "--max-attempts", "100", "--retry-backoff", "1ms");
        string target = await broker.CreateTopicAsync("--partitions", "2");
        await broker.RunAsync("produce", source, "--count", "300");
        await using GoQueueClient client = GoQueueClient.Connect(broker.Grpc);
        ConcurrentDictionary<string, int> handled = new();
        using CancellationTokenSource first = new();
        using CancellationTokenSource rest = new();
        Task stopped = RunAsync(client, "one", first.Token);
        Task other = RunAsync(client, "two", rest.Token);
        await Eventually.TrueAsync(() => handled.Count > 50, "they work");
        await first.CancelAsync();
        await stopped;
        Task replaced = RunAsync(client, "one", rest.Token);

        await Eventually.TrueAsync(async () => (await ReadAsync(target)).Length >= 300, "everything is produced");
        await rest.CancelAsync();
        await Task.WhenAll(other, replaced);

        string[] produced = await ReadAsync(target);
        Assert.Equal((300, 300), (produced.Length, produced.Distinct().Count()));

        async Task RunAsync(GoQueueClient client, string name, CancellationToken stop)
        {
            await using GoQueueGroupConsumer consumer = client.CreateGroupConsumer(
                new GroupConsumerOptions
                {
                    Group = source,
                    Topics = [source],
                    Type = type,
                }
            );
            await consumer.RunTransactionsAsync(
                $"{source}-{name}",
                async (messages, transaction, cancelled) =>
                {
                    await transaction.PublishAsync(
                        target,
                        [.. messages.Select(static message => ProducerMessage.OfText(null, $"{message.Partition}/{message.Offset}"))],
                        cancelled
                    );
                    if (
                        messages.Any(message =>
                            handled.AddOrUpdate($"{message.Partition}/{message.Offset}", 1, static (_, times) => times + 1) == 1
                            && message.Offset % 17 == 0
                        )
                    )
                    {
                        throw new InvalidOperationException("the first time it fails");
                    }
                },
                maxMessages: 20,
                stop
            );
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_pipeline_takes_more_messages_into_a_transaction_while_more_wait()
    {
        string source = await broker.CreateTopicAsync("--partitions", "1");
        await broker.RunAsync("produce", source, "--count", "100");
        await using GoQueueClient client = GoQueueClient.Connect(broker.Grpc);
        await using GoQueueGroupConsumer consumer = client.CreateGroupConsumer(
            new GroupConsumerOptions { Group = source, Topics = [source] }
        );
        using CancellationTokenSource done = new();
        List<int> sizes = [];

        await consumer.RunTransactionsAsync(
            source,
            async (messages, _, _) =>
            {
                sizes.Add(messages.Count);
                if (sizes.Sum() >= 100)
                {
                    await done.CancelAsync();
                }
            },
            maxMessages: 20,
            done.Token
        );

        Assert.True(sizes.Max() > 10, $"so many in each transaction: {string.Join(' ', sizes)}");
    }

    private async Task<string[]> ReadAsync(string topic) =>
        (await broker.RunAsync("consume", topic)).Text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
