using System.Collections.Concurrent;
using System.Net.Http.Json;
using GoQueue.Client;
using GoQueue.Core;

namespace GoQueue.Testing.Tests;

public sealed class ExclusiveOrderTests(ExclusiveGroupFixture fixture) : IClassFixture<ExclusiveGroupFixture>
{
    private static readonly TimeSpan ShortBackoff = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongBackoff = TimeSpan.FromHours(1);

    private readonly ConcurrentQueue<string> handled = new();

    [Theory]
    [InlineData(1, false, false)]
    [InlineData(8, false, false)]
    [InlineData(1, true, false)]
    [InlineData(8, false, true)]
    public async Task A_failed_message_keeps_its_position(int concurrency, bool inTransactions, bool brokerKeepsOrder)
    {
        string[] values = [.. Enumerable.Range(0, 20).Select(number => $"a{number}")];
        GroupConsumerOptions options = await fixture.PublishAsync(ShortBackoff, values);

        await RunAsync(
            options with
            {
                Concurrency = concurrency,
                KeepKeyOrder = brokerKeepsOrder,
            },
            inTransactions,
            values.Length,
            (message, _) => FailIf(message is { ValueText: "a0" or "a12", Attempt: 1 })
        );

        Assert.Equal(values, handled);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_message_whose_handler_times_out_keeps_its_position()
    {
        GroupConsumerOptions options = await fixture.PublishAsync(ShortBackoff, "a1", "a2");

        await RunAsync(options with { HandlerTimeout = TimeSpan.FromSeconds(1) }, inTransactions: false, 2, (message, cancel) =>
            message is { ValueText: "a1", Attempt: 1 } ? Task.Delay(Timeout.Infinite, cancel) : Task.CompletedTask
        );

        Assert.Equal(["a1", "a2"], handled);
    }

    [Fact]
    public async Task Prefetched_messages_do_not_overtake_a_transaction_that_is_retried()
    {
        GroupConsumerOptions options = await fixture.PublishAsync(LongBackoff, "a1", "a2", "a3");
        int calls = 0;

        await RunAsync(options, inTransactions: true, 3, async (_, _) =>
        {
            if (++calls == 1)
            {
                await fixture.WaitForAsync(options, partition => partition.InFlight > 1, "a later message is prefetched");
                throw GoQueueModelFactory.Exception(ErrorCode.NotLeader, "the leader has changed");
            }
        });

        Assert.Equal(["a1", "a2", "a3"], handled);
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_backoff_blocks_only_its_key_and_the_next_owner_continues_in_order(bool inTransactions)
    {
        GroupConsumerOptions options = await fixture.PublishAsync(LongBackoff, "a1", "a2", "b1");

        await RunAsync(options, inTransactions, 1, (message, _) => FailIf(message.ValueText == "a1"));
        Assert.Equal(["b1"], handled);

        await RunAsync(options, inTransactions, 3, (_, _) => Task.CompletedTask);
        Assert.Equal(["b1", "a1", "a2"], handled);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Speed", "Slow")]
    public async Task Losing_the_partition_ends_a_backoff(bool inTransactions)
    {
        GroupConsumerOptions options = await fixture.PublishAsync(LongBackoff, "a1", "a2", "b1");
        Task running = RunAsync(options, inTransactions, 3, (message, _) => FailIf(message.ValueText == "a1" && handled.IsEmpty));
        await Eventually.TrueAsync(() => !handled.IsEmpty, "the other key is handled");
        await fixture.WaitForAsync(options, partition => partition.InFlight == 2, "the other key is acknowledged");

        ConsumerGroupDescription group = await fixture.Broker.Client.Groups.DescribeAsync(options.Group);
        using HttpClient http = new() { BaseAddress = fixture.Broker.HttpAddress };
        using HttpResponseMessage left = await http.PostAsJsonAsync(
            $"v1/groups/{options.Group}/leave",
            new { member = group.Members[0].Id }
        );
        left.EnsureSuccessStatusCode();

        await running;
        Assert.Equal(["b1", "a1", "a2"], handled);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_key_continues_after_a_dead_letter_which_the_DLQ_consumer_retries_without_a_limit()
    {
        GroupConsumerOptions options = await fixture.PublishAsync(ShortBackoff, "a1", "a2");
        List<int> attempts = [];
        await RunAsync(
            options with
            {
                OnHandlerFailed = (message, _) => attempts.Add(message.Attempt),
            },
            inTransactions: false,
            1,
            (message, _) => FailIf(message.ValueText == "a1")
        );
        Assert.Equal([1, 2, 3], attempts);

        options = options with { Group = "repair", Topics = [options.Topics[0] + ".dlq"] };
        await fixture.Broker.Client.Groups.DeclareAsync(
            new ConsumerGroupDefinition(options.Group)
            {
                Type = options.Type,
                Settings = new() { Topics = options.Topics, RetrySchedule = [ShortBackoff] },
            }
        );
        await RunAsync(options, inTransactions: false, 2, (message, _) => FailIf(message.Attempt < 5));
        Assert.Equal(["a2", "a1"], handled);
    }

    private static Task FailIf(bool fails) => fails ? throw new FormatException("the handler fails") : Task.CompletedTask;

    /// <summary>Runs a member until the test has handled this number of messages.</summary>
    private async Task RunAsync(
        GroupConsumerOptions options,
        bool inTransactions,
        int total,
        Func<GroupMessage, CancellationToken, Task> handler
    )
    {
        using CancellationTokenSource stop = new(TimeSpan.FromMinutes(1));
        await using GoQueueGroupConsumer consumer = fixture.Broker.Client.CreateGroupConsumer(options);
        await (
            inTransactions
                ? consumer.RunTransactionsAsync(options.Group, (messages, _, cancel) => HandleAsync(messages, cancel), stop: stop.Token)
                : consumer.RunAsync((message, cancel) => HandleAsync([message], cancel), stop.Token)
        );

        async Task HandleAsync(IReadOnlyList<GroupMessage> messages, CancellationToken cancel)
        {
            await Task.WhenAll(messages.Select(message => handler(message, cancel)));
            foreach (GroupMessage message in messages)
            {
                handled.Enqueue(message.ValueText!);
            }

            if (handled.Count >= total)
            {
                await stop.CancelAsync();
            }
        }
    }
}
