using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

[Trait("Speed", "Slow")]
public sealed class BoundedGrowthTests
{
    [Fact]
    public async Task Idle_groups_are_evicted_from_memory_and_continue_where_they_stopped()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition orders = await broker.CreateAsync("orders");
        await broker.PublishAsync(orders, Batches.Of("a", "b", "c"));
        (Worker idle, Worker busy) = (new(broker.Groups, "idle", "orders"), new(broker.Groups, "busy", "orders"));
        IReadOnlyList<Delivered> first = await idle.PollAsync(max: 2);
        await idle.SettleAsync(Settlement.Return, [first[0]], TimeSpan.Zero);
        await idle.AckAsync(first[1]);
        IReadOnlyList<Delivered> leased = await busy.PollAsync();
        await broker.CreateAsync("empty", partitions: 16);
        foreach (int[] some in Enumerable.Range(0, DeliveryUsage.MaxRetained / 16).Chunk(32))
        {
            await Task.WhenAll(some.Select(i => new Worker(broker.Groups, $"short-lived-{i}", "empty").PollAsync()));
        }

        Assert.Equal(DeliveryUsage.MaxRetained + 2, broker.Leader.Deliveries.Count);
        for (int sweep = 0; sweep < (DeliveryUsage.IdleChecks + 1) * DeliveryUsage.SweepsPerCheck; sweep++)
        {
            broker.Leader.Deliveries.Sweep(partition => broker.LoopOf(partition).LeadingEpoch);
        }

        Assert.Equal(1, broker.Leader.Deliveries.Count);
        Assert.All(await busy.AckAsync(leased), static code => Assert.Equal(ErrorCode.None, code));
        Assert.Equal([("a", 2), ("c", 1)], (await idle.PollAsync()).Select(static one => (one.Value, one.Attempt)));
    }

    [Fact]
    public async Task A_new_group_is_rejected_when_the_positions_fill_the_memory_and_the_existing_ones_continue()
    {
        await using TestBroker broker = TestBroker.Open(memory: new MemoryBudget(400 << 10, static () => 0));
        TopicPartition orders = await broker.CreateAsync("orders", partitions: 12);
        for (int i = 0; i < 30; i++)
        {
            await new Worker(broker.Groups, $"g{i}", "orders").PollAsync();
        }

        await broker.PublishAsync(orders, Batches.Of("a"));

        PollRequest late = new("late", ["orders"], 1, 1000, TimeSpan.Zero, null);
        Error error = (await broker.Groups.PollAsync(late, CancellationToken.None)).Error;
        Assert.Equal(ErrorCode.QuotaExceeded, error.Code);
        Assert.Contains("positions", error.Detail, StringComparison.Ordinal);
        Assert.Single(await new Worker(broker.Groups, "g0", "orders").PollAsync());
    }

    [Fact]
    public async Task Deleted_topics_and_groups_leave_only_topic_ids_in_the_metadata()
    {
        await using TestBroker broker = TestBroker.Open();
        List<int> sizes = [];
        for (int round = 0; round < 5; round++)
        {
            string name = $"churn-{round}";
            await broker.PublishAsync(await broker.CreateAsync(name), Batches.Of("poison"));
            await broker.GroupAdmin.DeclareAsync(new() { Topics = [name] }, name: name);
            Worker worker = new(broker.Groups, name, name);
            Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Reject, await worker.PollAsync()));
            GroupImage group = broker.Metadata.Image.FindGroup(name).Value;
            (await broker.Metadata.ProposeAsync(new DeleteGroupCommand(group.Id, group.Version), default)).Require();
            foreach (string topic in new[] { name, $"{name}.dlq" })
            {
                (await broker.Metadata.ProposeAsync(new DeleteTopicCommand(broker.Topics.Describe(topic).Require().Id), default)).Require();
            }

            await Eventually.TrueAsync(
                () =>
                {
                    broker.Time.Advance(TimeSpan.FromSeconds(10));
                    return broker.Metadata.Image.Transactions.Count == 0;
                },
                "the transactional id of the dead letter expires"
            );
            sizes.Add(BackupEntries.Encode(broker.Metadata.Image).Length);
        }

        // Only the ids of the two topics remain. The metadata keeps the last 10,000 of these.
        Assert.All(sizes.Skip(1).Zip(sizes), static pair => Assert.Equal(2 * 24, pair.First - pair.Second));
    }

    [Fact]
    public void Requests_and_pins_postpone_the_eviction()
    {
        DeliveryUsage usage = new();
        using (usage.Hold())
        {
            Assert.False(IsEvictedAfter(2 * DeliveryUsage.IdleChecks));
        }

        Assert.False(IsEvictedAfter(DeliveryUsage.IdleChecks));
        Assert.True(usage.TryUse());
        Assert.False(IsEvictedAfter(DeliveryUsage.IdleChecks));
        Assert.True(IsEvictedAfter(1));
        Assert.False(usage.TryUse());

        bool IsEvictedAfter(int sweeps) => Enumerable.Range(0, sweeps).Any(_ => usage.TryEvict(hasLeases: false));
    }

    [Fact]
    public async Task A_cursor_that_outlives_its_group_is_removed()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition orders = await broker.CreateAsync("orders");
        await new Worker(broker.Groups, "kept", "orders").PollAsync();
        await new Worker(broker.Groups, "deleted", "orders").PollAsync();
        GroupImage deleted = broker.Metadata.Image.FindGroup("deleted").Value;
        await broker.Metadata.ProposeAsync(new DeleteGroupCommand(deleted.Id, deleted.Version), default);

        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(OrphanedCursors.Interval / 10);
                return !await HasCursorAsync(deleted);
            },
            "the cursor is removed"
        );

        Assert.True(await HasCursorAsync(broker.Metadata.Image.FindGroup("kept").Value));

        async Task<bool> HasCursorAsync(GroupImage group) =>
            (await broker.LoopOf(orders).InspectAsync(state => state.Cursors.TryGet(group.Id, out _))).Value;
    }
}
