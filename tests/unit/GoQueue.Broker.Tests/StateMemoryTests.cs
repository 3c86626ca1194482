using GoQueue.Broker.Delivery.Backlogs;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Partitions.Transactions;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests;

public sealed class StateMemoryTests
{
    private const int PoolBytes = 32 << 10;

    public static MemoryBudget SmallPools() =>
        new(1 << 30, static () => 0)
        {
            Pending = new(PoolBytes),
            Deliveries = new(PoolBytes),
            Producers = new(PoolBytes),
            Indexes = new(PoolBytes),
            Ranges = new(4 << 10),
            Queries = new(1 << 10),
            Filters = new(8 << 10),
        };

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Message_ids_beyond_the_pool_move_to_files_and_survive_a_crash()
    {
        TestBroker killed = TestBroker.Open(memory: SmallPools());
        await killed.CreateAsync("orders", partitions: 4);
        string[] records = [.. Enumerable.Range(0, 2000).Select(static i => $"id-{i}=x")];
        foreach (string[] batch in records.Chunk(100))
        {
            foreach (TopicPartition partition in killed.PartitionsOf("orders"))
            {
                Assert.True(await killed.PublishAsync(partition, Batches.WithIds(batch)) is { IsOk: true, Duplicates: null });
            }
        }

        await CheckAsync(killed);
        killed.Disk.Crash(CrashMode.DropUnflushed);
        MemoryBudget memory = SmallPools();
        await using (TestBroker restarted = TestBroker.Open(killed.Disk, memory: memory))
        {
            await CheckAsync(restarted);
            Assert.InRange(memory.Filters.UsedBytes, 1, 9 << 10); // Filters for all ids would take 24 KiB.
        }

        Assert.Equal(0, memory.StateBytes);

        async Task CheckAsync(TestBroker broker)
        {
            foreach (TopicPartition partition in broker.PartitionsOf("orders"))
            {
                Assert.Equal(2000, (await broker.PublishAsync(partition, Batches.WithIds(records))).Duplicates!.Length);
                Assert.InRange(
                    (await broker.LoopOf(partition).InspectAsync(static state => state.UnsealedBytes)).Require(),
                    0,
                    PoolBytes / 4
                );
            }
        }
    }

    /// <summary>An added partition starts when its parent counts no unsettled message before the split (Z4).</summary>
    [Fact]
    public async Task Merged_ranges_do_not_hide_an_unsettled_message_from_the_count()
    {
        await using TestBroker broker = TestBroker.Open(memory: SmallPools());
        TopicPartition orders = await broker.CreateAsync("orders");
        Worker worker = new(broker.Groups, "billing", "orders");
        Offset held = Offset.None;
        for (int i = 0; i < 300; i++)
        {
            await broker.PublishAsync(orders, Batches.Of([.. Enumerable.Repeat("x", i % 7 == 0 ? 9 : 1)]));
            IReadOnlyList<Delivered> jobs = await worker.PollAsync();
            held = i == 20 ? jobs[0].Offset : held;
            await worker.AckAsync(i == 20 ? [] : jobs);
        }

        PartitionLoop loop = broker.LoopOf(orders);
        Assert.True(broker.Metadata.Image.TryGetGroup("billing", out GroupImage? group));
        Assert.True((await loop.InspectAsync(state => state.Cursors.IsApproximate(held))).Require());
        for (Offset before = held.Next; before < loop.EndOffset; before = before.Next)
        {
            using OperationReply reply = await CursorQueries.CountAsync(loop, new UnsettledQuery(group.Id, before), default);
            Assert.InRange(UnsettledQuery.ReadReply(reply.Body.Span), 1, long.MaxValue);
        }
    }

    [Fact]
    public async Task Below_format_level_4_a_full_pool_rejects_only_new_ids()
    {
        await using TestBroker broker = TestBroker.Open(memory: SmallPools());
        (await broker.Metadata.ProposeAsync(new FormClusterCommand("test") { Level = FormatLevel.Three }, default)).Require();
        TopicPartition orders = await broker.CreateAsync("orders");
        Assert.True((await broker.PublishAsync(orders, Batches.WithIds([.. Enumerable.Range(0, 2000).Select(static i => $"{i}=x")]))).IsOk);

        Assert.Equal(ErrorCode.Overloaded, (await broker.PublishAsync(orders, Batches.WithIds("new=x"))).Error.Code);
        Assert.True((await broker.PublishAsync(orders, Batches.WithIds("7=x"))).Find(0).IsDuplicate);
        Assert.True((await broker.PublishAsync(orders, Batches.Of("x"))).IsOk);
        Assert.Equal(0, broker.LoopOf(orders).State.SealCount);

        (await broker.Metadata.ProposeAsync(new RaiseLevelCommand(FormatLevel.Four), default)).Require();
        Assert.True((await broker.PublishAsync(orders, Batches.WithIds("new=x"))).IsOk);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task A_group_whose_retries_fill_the_pool_waits_for_them_while_other_groups_continue(bool isOrdered, bool hasPriorities)
    {
        TestBroker before = TestBroker.Open(memory: SmallPools());
        TopicPartition orders = await before.CreateAsync("orders");
        await before.PublishAsync(orders, Batches.Keyed(Enumerable.Range(0, 40).Select(static i => $"{i}=x")));
        Worker failing = new(before.Groups, "failing", "orders", order: isOrdered ? GroupOrder.Key : null);
        foreach (Delivered job in await failing.PollAsync())
        {
            await failing.SettleAsync(Settlement.Return, [job], TimeSpan.FromMinutes(5), $"{job.Offset}{new string('e', 300)}");
        }

        await before.PublishAsync(orders, Batches.Of(hasPriorities ? PriorityLane.High : PriorityLane.Normal, "later"));
        await AwaitLimitAsync(before);
        Assert.Empty(await failing.PollAsync());
        Assert.Equal(41, (await new Worker(before.Groups, "sound", "orders").PollAsync()).Count);
        await before.DisposeAsync();

        await using TestBroker after = TestBroker.Open(before.Disk, memory: SmallPools(), now: before.Time.GetUtcNow().AddMinutes(6));
        Worker repaired = new(after.Groups, "failing", "orders");
        List<Delivered> done = [.. await repaired.PollAsync(max: 1)];
        await repaired.AckAsync(done);
        await AwaitLimitAsync(after);
        await Eventually.TrueAsync(
            async () =>
            {
                Sweep(after);
                foreach (Delivered job in await repaired.PollAsync())
                {
                    Assert.Equal([ErrorCode.None], await repaired.AckAsync(job));
                    done.Add(job);
                }

                return done.Count == 41;
            },
            "the group drains"
        );
        Assert.Equal(40, done.Count(static job => job.Attempt == 2));
        Assert.Equal(0, (await after.LoopOf(orders).InspectAsync(static state => state.Cursors.UnsettledBytes)).Require());

        Task AwaitLimitAsync(TestBroker broker) =>
            Eventually.TrueAsync(
                async () =>
                {
                    Sweep(broker);
                    GroupId group = broker.Metadata.Image.Groups.Single(static one => one.Name == "failing").Id;
                    return await broker.Leader.Deliveries.LimitOfAsync(orders, group) == DeliveryLimit.Memory;
                },
                "the group is held back"
            );

        static void Sweep(TestBroker broker) => broker.Leader.Deliveries.Sweep(partition => broker.LoopOf(partition).LeadingEpoch);
    }

    [Fact]
    public async Task Retries_that_retention_has_deleted_leave_the_pool_without_a_poll()
    {
        MemoryBudget memory = SmallPools();
        await using TestBroker broker = TestBroker.Open(memory: memory);
        TopicPartition orders = await broker.CreateAsync("orders");
        await broker.PublishAsync(orders, Batches.Keyed(Enumerable.Range(0, 40).Select(static i => $"{i}=x")));
        Worker failing = new(broker.Groups, "failing", "orders", order: GroupOrder.Key);
        foreach (Delivered job in await failing.PollAsync())
        {
            await failing.SettleAsync(Settlement.Return, [job], TimeSpan.FromMinutes(5), new string('e', 300));
        }

        PartitionLoop loop = broker.LoopOf(orders);
        broker.Leader.Deliveries.Sweep(static _ => LeaderEpoch.None); // as in a failover
        (await broker.Partitions.DeleteMessagesAsync(orders, new Offset(30), default)).Require();
        await loop.MaintainAsync();

        Assert.Equal(10, (await loop.InspectAsync(static state => state.Cursors.All.Single().Value.Failures.Count)).Require());
    }

    [Fact]
    public async Task A_full_pool_rejects_new_producers_and_keeps_serving_the_known_ones()
    {
        await using TestBroker broker = TestBroker.Open(memory: SmallPools());
        TopicPartition orders = await broker.CreateAsync("orders");
        List<ErrorCode> results = [];
        for (int id = 1; id <= 200; id++)
        {
            results.Add((await broker.PublishAsync(orders, Batches.From(new ProducerId(id), 0, 0, "x"))).Error.Code);
        }

        Assert.InRange(results.IndexOf(ErrorCode.Overloaded), 140, PoolBytes / 200);
        Assert.True((await broker.PublishAsync(orders, Batches.From(new ProducerId(1), 0, 1, "x"))).IsOk);
        Assert.True((await broker.PublishAsync(await broker.CreateAsync("other"), Batches.From(new ProducerId(200), 0, 0, "x"))).IsOk);
    }

    [Fact]
    public async Task Aborted_transactions_that_fill_the_pool_stop_only_further_transactions()
    {
        await using TestBroker broker = TestBroker.Open(memory: new(1 << 30, static () => 0) { Producers = new(2 << 10) });
        TopicPartition orders = await broker.CreateAsync("orders");
        PartitionLoop loop = broker.LoopOf(orders);
        List<ErrorCode> results = [];
        for (short epoch = 0; epoch < 40; epoch++)
        {
            results.Add((await broker.PublishRegisteredAsync(orders, Batches.Within(new(new ProducerId(7), epoch), 0, "x"))).Error.Code);
            SharedBuffer abort = TransactionRecords.Marker(new ProducerId(7), (short)(epoch + 1), false, Batches.Time);
            Assert.True((await loop.AppendStateAsync(abort, loop.LeadingEpoch)).IsOk);
        }

        Assert.InRange(results.IndexOf(ErrorCode.Overloaded), 20, 28);
        Assert.True((await broker.PublishAsync(orders, Batches.Of("x"))).IsOk);
    }

    [Fact]
    public async Task Merged_ranges_fit_their_pool_and_a_lagging_group_still_receives_everything()
    {
        MemoryBudget memory = SmallPools();
        TestBroker killed = TestBroker.Open(memory: memory);
        TopicPartition orders = await killed.CreateAsync("orders");
        await new Worker(killed.Groups, "billing", "orders").PollAsync();
        Worker quick = new(killed.Groups, "quick", "orders");
        for (int i = 0; i < 200; i++)
        {
            await killed.PublishAsync(orders, Batches.Of(i % 2 == 0 ? PriorityLane.Low : PriorityLane.High, $"{i}"));
            await quick.AckAsync(await quick.PollAsync());
        }

        Assert.InRange(memory.Ranges.UsedBytes, 1, memory.Ranges.MaxBytes);
        killed.Disk.Crash(CrashMode.DropUnflushed);
        await using TestBroker broker = TestBroker.Open(killed.Disk, memory: SmallPools());
        Assert.InRange(broker.LoopOf(orders).State.RangeBytes, 1, memory.Ranges.MaxBytes);
        Worker lagging = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> all = await lagging.PollAsync(max: 1000);
        Assert.Equal(200, all.DistinctBy(static job => job.Value).Count());
        await lagging.AckAsync(all);
        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromSeconds(1));
                return (await broker.Groups.PositionOfAsync()).Lag == 0;
            },
            "the lag is zero"
        );
    }

    [Fact]
    public async Task A_full_pool_makes_the_lag_of_a_filter_an_estimate_until_unused_indexes_are_dropped()
    {
        MemoryBudget memory = SmallPools();
        await using TestBroker broker = TestBroker.Open(memory: memory);
        TopicPartition orders = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Filter = "!has(headers.skip)" });
        await broker.PublishAsync(orders, Batches.Of([.. Enumerable.Repeat("x", 5000)]));
        Assert.False((await broker.Groups.PositionOfAsync()).IsLagEstimate);
        await broker.PublishAsync(orders, Batches.Of("x"));
        Assert.True(await broker.Groups.PositionOfAsync() is { Lag: 5001, IsLagEstimate: true });

        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        broker.Time.Advance(TimeSpan.FromMinutes(11));
        await broker.LoopOf(orders).MaintainAsync();
        Assert.Equal(0, memory.Queries.UsedBytes);
    }

    [Fact]
    public async Task The_index_of_a_segment_is_sparse_enough_for_its_pool()
    {
        MemoryBudget memory = SmallPools();
        await using TestBroker broker = TestBroker.Open(memory: memory);
        TopicPartition orders = await broker.CreateAsync("orders");
        string value = new('x', 8 << 10);
        await Task.WhenAll(Enumerable.Range(0, 320).Select(_ => broker.PublishAsync(orders, Batches.Of(value))));
        await broker.LoopOf(orders).MaintainAsync();

        Assert.Equal(1 << 10, memory.Indexes.UsedBytes); // An entry for each batch would take 10 KiB.
        Assert.Equal([$"319={value}"], await broker.ReadAllAsync(orders, from: 319));
    }

    [Fact]
    public void Consecutive_settled_leases_leave_the_expiry_queue_together()
    {
        LeaseExpiries expiries = new();
        for (int i = 1; i <= 10; i++)
        {
            Lease lease = new(i, new Offset(i), 1, default, "a");
            expiries.Schedule(lease, TimeSpan.FromSeconds(i));
            lease.Count = i / 10;
        }

        Assert.Null(expiries.TakeExpired(TimeSpan.FromSeconds(1)));
        Assert.Equal(new Offset(10), expiries.Peek().First);
    }

    [Fact]
    public void Settled_leases_leave_the_expiry_queue_before_their_visibility_timeout()
    {
        LeaseExpiries expiries = new();
        Lease open = new(0, Offset.Zero, 1, default, "a");
        expiries.Schedule(open, TimeSpan.FromHours(11));
        for (int i = 1; i < 10_000; i++)
        {
            Lease settled = new(i, new Offset(i), 1, default, "a");
            expiries.Schedule(settled, TimeSpan.FromHours(12));
            settled.Count = 0;
        }

        Assert.InRange(expiries.Count, 1, 100);
        Assert.Same(open, expiries.TakeExpired(TimeSpan.FromHours(12)));
        Assert.Null(expiries.TakeExpired(TimeSpan.FromHours(12)));
    }
}
