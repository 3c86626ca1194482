using GoQueue.Broker.Groups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>Q22. The worker returns the messages whose values start with x, and acknowledges the others.</summary>
public sealed class StarvationTests : IAsyncLifetime
{
    private static readonly TopicSettingsPatch ManyAttempts = new() { MaxAttempts = 1000 };

    private readonly TestBroker broker = TestBroker.Open();

    [Theory]
    [InlineData(Settlement.Return, null)]
    [InlineData(Settlement.Snooze, null)]
    [InlineData(Settlement.Extend, null)]
    [InlineData(Settlement.Withdraw, null)]
    [InlineData(Settlement.Return, GroupOrder.Key)]
    [InlineData(Settlement.Extend, GroupOrder.Key)]
    public async Task A_message_that_keeps_returning_takes_turns_with_the_others(Settlement how, GroupOrder? order)
    {
        await broker.PublishAsync(await broker.CreateAsync("orders", ManyAttempts), Batches.Keyed("1=x", "2=a", "2=b", "3=c"));
        Assert.Equal("x x x a x b x c x", await WorkAsync(9, how, order));
    }

    [Theory]
    [InlineData(PriorityLane.High, PriorityLane.High)]
    [InlineData(PriorityLane.Critical, PriorityLane.Background)]
    public async Task Its_priority_does_not_give_it_every_turn(PriorityLane failing, PriorityLane healthy)
    {
        TopicPartition partition = await broker.CreateAsync("orders", ManyAttempts);
        await broker.PublishAsync(partition, Batches.Of(failing, "x"));
        await broker.PublishAsync(partition, Batches.Of(healthy, "a", "b", "c"));
        Assert.Equal("x x x a x b x c x", await WorkAsync(9));
    }

    [Fact]
    public async Task Redeliveries_take_turns_among_themselves()
    {
        await broker.PublishAsync(await broker.CreateAsync("orders", ManyAttempts), Batches.Of("x1", "x2", "x3"));
        await WorkAsync(18);
        Assert.Equal([3, 3, 3], (await WorkAsync(9)).Split(' ').CountBy(static value => value).Select(static one => one.Value));
    }

    [Fact]
    public async Task The_later_messages_of_failing_keys_do_not_fill_every_poll()
    {
        TopicPartition partition = await broker.CreateAsync("orders", ManyAttempts);
        await broker.PublishAsync(partition, Batches.Keyed("1=x1", "1=x2", "2=x3", "2=x4", "3=a"));
        Assert.Contains("a", await WorkAsync(16, order: GroupOrder.Key, max: 2), StringComparison.Ordinal);
    }

    [Fact]
    public async Task It_shares_the_rate_of_its_key()
    {
        await broker.PublishAsync(await broker.CreateAsync("orders", ManyAttempts), Batches.Keyed("k=x", "k=a", "k=b"));
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { KeyRate = new DeliveryRate(1, 10_000) });
        List<string> received = [];
        while (received.Count < 6)
        {
            received.Add((await WorkAsync(2)).Trim()); // the second poll parks what is ready
            broker.Time.Advance(TimeSpan.FromSeconds(10));
        }

        Assert.Equal(["x", "x", "x", "a", "x", "b"], received);
    }

    [Fact]
    public async Task Isolated_attempts_take_turns_with_full_polls()
    {
        TopicPartition partition = await broker.CreateAsync("orders", new TopicSettingsPatch { MaxAttempts = 2 });
        await broker.PublishAsync(partition, Batches.Of("s1", "s2", "s3", "a", "b"));
        await new Worker(broker.Groups, "billing", "orders").PollAsync(max: 3, TimeSpan.FromSeconds(1));
        await broker.ExpireLeasesAsync(TimeSpan.FromSeconds(1));

        Assert.Equal("s1 a+b s2 s3", await WorkAsync(4, max: 10));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => broker.DisposeAsync().AsTask();

    private async Task<string> WorkAsync(int polls, Settlement how = Settlement.Return, GroupOrder? order = null, int max = 1)
    {
        Worker worker = new(broker.Groups, "billing", "orders", order: order);
        List<string> received = [];
        while (received.Count < polls)
        {
            IReadOnlyList<Delivered> messages = await worker.PollAsync(max);
            received.Add(string.Join('+', messages.Select(static one => one.Value)));
            foreach (Delivered message in messages)
            {
                await (message.Value[0] == 'x' ? worker.SettleAsync(how, [message], TimeSpan.Zero) : worker.AckAsync(message));
            }
        }

        return string.Join(' ', received);
    }
}
