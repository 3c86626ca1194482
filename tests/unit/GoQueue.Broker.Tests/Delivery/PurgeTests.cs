using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Transactions;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>Purging a topic or the backlog of one group.</summary>
public sealed class PurgeTests
{
    [Theory]
    [InlineData(null, "later new")]
    [InlineData("billing", "delayed later leased new waiting")]
    public async Task A_planned_purge_discards_leased_and_delayed_messages_and_keeps_later_ones(string? group, string forOthers)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.Of("leased", "waiting"));
        await ScheduleAsync(broker, partition, "delayed");
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> leased = await worker.PollAsync(max: 1);

        PurgedPartition plan = await PurgeAsync(broker, new PurgeRequest("orders", group, IsDryRun: true));
        Assert.Equal((2, 1), (plan.Messages, plan.DelayedMessages));
        await broker.PublishAsync(partition, Batches.Of("new"));
        await ScheduleAsync(broker, partition, "later");
        PurgeRequest apply = new("orders", group, IsDryRun: false) { Planned = [plan] };
        Assert.Equal(plan, await PurgeAsync(broker, apply));
        Assert.Equal(plan with { Messages = 0, DelayedMessages = 0 }, await PurgeAsync(broker, apply));
        await DeliverDelayedAsync(broker, partition);

        Assert.Equal([ErrorCode.UnknownReceipt], await worker.AckAsync(leased));
        Assert.Equal(2, (await broker.Groups.PositionOfAsync()).Lag);
        Assert.Equal("later new", await worker.PollValuesAsync());
        Assert.Equal(forOthers, await new Worker(broker.Groups, "audit", "orders").PollValuesAsync());
    }

    [Theory]
    [InlineData(null)]
    [InlineData("billing")]
    public async Task Purged_delayed_messages_stay_purged_after_a_restart(string? group)
    {
        VirtualDisk disk = new();
        TopicPartition partition;
        await using (TestBroker before = TestBroker.Open(disk))
        {
            partition = await before.CreateAsync("orders");
            await before.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
            await ScheduleAsync(before, partition, "delayed", count: 6000);
            Assert.Equal(6000, (await PurgeAsync(before, new PurgeRequest("orders", group, IsDryRun: false))).DelayedMessages);
        }

        await using TestBroker broker = TestBroker.Open(disk);
        Assert.Empty(await new Worker(broker.Groups, "billing", "orders").PollAsync());
        await ScheduleAsync(broker, partition, "later");
        await DeliverDelayedAsync(broker, partition);
        Assert.Equal("later", await new Worker(broker.Groups, "billing", "orders").PollValuesAsync());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_purge_fails_without_effect_while_a_transaction_stays_open()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.Of("a"));
        TransactionImage open = (
            await broker.Transactions.BeginAsync(new BeginRequest("open", TimeSpan.FromMinutes(10), "test"), CancellationToken.None)
        ).Value;
        await broker.PublishAsync(partition, Batches.Within(new ProducerIdentity(open.ProducerId, open.Epoch), 0, "b"));

        Task<Result<IReadOnlyList<PurgedPartition>>> purge = broker
            .Purges.PurgeAsync(new PurgeRequest("orders", null, IsDryRun: false), CancellationToken.None)
            .AsTask();
        await AdvanceUntilAsync(broker, () => purge.IsCompleted);

        Assert.Equal(ErrorCode.PreconditionFailed, (await purge).Error.Code);
        Assert.Equal(Offset.Zero, broker.LoopOf(partition).LogStart);
    }

    private static async Task<PurgedPartition> PurgeAsync(TestBroker broker, PurgeRequest request)
    {
        Result<IReadOnlyList<PurgedPartition>> purged = await broker.Purges.PurgeAsync(request, CancellationToken.None);
        Assert.True(purged.IsOk, purged.Error.ToString());
        return Assert.Single(purged.Value);
    }

    private static async Task ScheduleAsync(TestBroker broker, TopicPartition partition, string value, int count = 1)
    {
        using SharedBuffer batch = Batches.Of(value);
        DelayedMessage message = new(new UnixMillis(UnixMillis.From(broker.Time).Value + 100), batch.Span.ToArray());
        Assert.True((await broker.Delayed.ScheduleAsync(partition, [.. Enumerable.Repeat(message, count)])).IsOk);
    }

    private static async Task DeliverDelayedAsync(TestBroker broker, TopicPartition partition)
    {
        await AdvanceUntilAsync(broker, () => broker.LoopOf(partition).ScheduledCount == 0);
        await broker.LoopOf(partition).InspectAsync(static _ => true); // waits for the turn that delivers the last message
    }

    private static Task AdvanceUntilAsync(TestBroker broker, Func<bool> condition) =>
        Eventually.TrueAsync(
            () =>
            {
                broker.Time.Advance(TimeSpan.FromMilliseconds(100));
                return condition();
            },
            "the broker has reacted to the clock"
        );
}
