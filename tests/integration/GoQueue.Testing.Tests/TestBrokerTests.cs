using GoQueue.Client;
using GoQueue.Core;

namespace GoQueue.Testing.Tests;

public sealed class TestBrokerTests : IAsyncLifetime
{
    private TestBroker broker = null!;

    private GoQueueClient Client => broker.Client;

    public async Task InitializeAsync()
    {
        broker = await TestBroker.StartAsync();
        await Client.Admin.CreateTopicAsync("orders", partitions: 2);
    }

    public async Task DisposeAsync() => await broker.DisposeAsync();

    [Fact]
    public async Task A_delayed_message_is_there_when_the_clock_has_passed_its_time()
    {
        await Client.Delayed.PublishAsync("orders", ProducerMessage.OfText("ann", "remind"), TimeSpan.FromDays(30));

        await broker.AdvanceAsync(TimeSpan.FromDays(29.9));
        Assert.Empty(await ReadAsync("orders"));

        await broker.AdvanceAsync(TimeSpan.FromDays(0.2));
        Assert.Equal(["remind"], await ReadAsync("orders"));
    }

    [Fact]
    public async Task Every_run_of_a_schedule_comes_however_far_the_clock_moves()
    {
        await Client.Schedules.CreateAsync(
            "orders",
            "hourly",
            ScheduleRule.OfInterval(TimeSpan.FromHours(1)),
            ProducerMessage.OfText(null, "report")
        );

        await broker.AdvanceAsync(TimeSpan.FromHours(24.5));

        Assert.Equal(24, (await ReadAsync("orders")).Count);
    }

    [Theory]
    [InlineData(null, "")]
    [InlineData("", null)]
    public async Task A_schedule_distinguishes_null_from_empty_keys_and_values(string? key, string? value)
    {
        await Client.Schedules.CreateAsync(
            "orders",
            "hourly",
            ScheduleRule.OfInterval(TimeSpan.FromHours(1)),
            ProducerMessage.OfText(key, value)
        );

        ProducerMessage stored = (await Client.Schedules.GetAsync("orders", "hourly")).Message!.Value;

        Assert.Equal((key?.Length, value?.Length), (stored.Key?.Length, stored.Value?.Length));
    }

    [Fact]
    public async Task A_lease_that_is_not_settled_in_time_runs_out_and_the_message_comes_again_until_it_is_a_dead_letter()
    {
        await SendAsync("orders", "3 apples");
        await using GoQueueGroupConsumer worker = Client.CreateGroupConsumer(
            new GroupConsumerOptions { Group = "billing", Topics = ["orders"] }
        );
        // one for all: the last poll of one that has ended may still take a message
        await using IAsyncEnumerator<GroupMessage> messages = worker.ReadAsync().GetAsyncEnumerator();
        foreach (int attempt in (int[])[1, 2, 3])
        {
            Assert.True(await messages.MoveNextAsync());
            Assert.Equal(attempt, messages.Current.Attempt);
            await broker.AdvanceAsync(TimeSpan.FromHours(1));
            messages.Current.Ack(); // too late
        }

        Assert.Equal(["3 apples"], await ReadAsync("orders.dlq"));
    }

    [Fact]
    public async Task A_transaction_that_is_open_for_too_long_is_aborted_and_readers_go_on()
    {
        await Client.Admin.CreateTopicAsync("transfers", partitions: 1);
        GoQueueTransaction transaction = await Client.Transactions.BeginAsync("transfers-1");
        await transaction.PublishAsync("transfers", [ProducerMessage.OfText("ann", "pays 10")]);
        await SendAsync("transfers", "behind it");
        Assert.Empty(await ReadAsync("transfers"));
        Assert.Equal("transfers-1", Assert.Single(await Client.Transactions.ListAsync()).TransactionalId);

        await broker.AdvanceAsync(TimeSpan.FromMinutes(2));

        GoQueueException refused = await Assert.ThrowsAsync<GoQueueException>(() => transaction.CommitAsync());
        Assert.Equal(ErrorCode.TransactionEnded, refused.Code);
        Assert.Equal(["behind it"], await ReadAsync("transfers"));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Work_goes_on_while_the_clock_moves()
    {
        using CancellationTokenSource stop = new();
        int handled = 0;
        await using GoQueueGroupConsumer worker = Client.CreateGroupConsumer(
            new GroupConsumerOptions
            {
                Group = "billing",
                Topics = ["orders"],
                Type = ConsumerGroupType.Exclusive,
            }
        );
        Task working = worker.RunAsync(
            (_, _) =>
            {
                if (Interlocked.Increment(ref handled) == 50)
                {
                    stop.Cancel();
                }

                return Task.CompletedTask;
            },
            stop.Token
        );

        for (int i = 0; i < 50; i++)
        {
            await SendAsync("orders", $"order {i}");
            await broker.AdvanceAsync(TimeSpan.FromMinutes(10));
        }

        await working.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(50, handled);
    }

    [Fact]
    public async Task The_clock_begins_where_the_test_wants_it()
    {
        // a Friday
        await using TestBroker later = await TestBroker.StartAsync(
            new TestBrokerOptions { Now = new DateTimeOffset(2030, 1, 4, 8, 59, 0, TimeSpan.Zero) }
        );
        await later.Client.Admin.CreateTopicAsync("orders", partitions: 1);
        await later.Client.Schedules.CreateAsync(
            "orders",
            "daily",
            ScheduleRule.OfCron("0 9 * * MON-FRI"),
            ProducerMessage.OfText(null, "report")
        );

        await later.AdvanceAsync(TimeSpan.FromDays(3)); // to Monday, 8:59

        ConsumedMessage only = Assert.Single(await MessagesAsync(later.Client, "orders"));
        Assert.Equal(9, only.Timestamp.UtcDateTime.Hour);
    }

    [Fact]
    public async Task Several_brokers_know_nothing_of_each_other_and_leave_nothing_behind()
    {
        await using TestBroker other = await TestBroker.StartAsync();

        Assert.Empty(await other.Client.Admin.ListTopicsAsync());
        Assert.NotEmpty(await Client.Admin.ListTopicsAsync());
    }

    [Fact]
    public async Task A_setting_that_the_server_does_not_know_is_named()
    {
        ArgumentException wrong = await Assert.ThrowsAsync<ArgumentException>(() =>
            TestBroker.StartAsync(new TestBrokerOptions { Settings = new Dictionary<string, string> { ["http.max-body-byte"] = "64KiB" } })
        );

        Assert.Contains("http.max-body-byte", wrong.Message, StringComparison.Ordinal);
    }

    private static async Task<List<ConsumedMessage>> MessagesAsync(GoQueueClient client, string topic)
    {
        List<ConsumedMessage> read = [];
        await using GoQueueConsumer consumer = client.CreateConsumer(
            new ConsumerOptions
            {
                Topic = topic,
                Start = StartPosition.Earliest,
                StopAtEnd = true,
            }
        );
        await foreach (ConsumedMessage message in consumer.ReadAsync())
        {
            read.Add(message);
        }

        return read;
    }

    private async Task SendAsync(string topic, string value)
    {
        await using GoQueueProducer producer = Client.CreateProducer();
        await producer.SendAsync(topic, ProducerMessage.OfText("ann", value));
    }

    private async Task<List<string?>> ReadAsync(string topic) =>
        (await MessagesAsync(Client, topic)).ConvertAll(message => message.ValueText);
}
