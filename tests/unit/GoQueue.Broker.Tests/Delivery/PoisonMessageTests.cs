using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

public sealed class PoisonMessageTests
{
    private static readonly TimeSpan Visibility = TimeSpan.FromSeconds(1);

    /// <summary>The worker crashes without acknowledging anything whenever it holds the poison message.</summary>
    [Theory]
    [InlineData(1, false, PriorityLane.Normal, null)]
    [InlineData(3, false, PriorityLane.Normal, null)]
    [InlineData(3, true, PriorityLane.Normal, null)]
    [InlineData(2, true, PriorityLane.High, null)]
    [InlineData(3, false, PriorityLane.Normal, GroupOrder.Key)]
    public async Task Only_the_message_that_crashes_the_worker_is_dead_lettered(
        int maxAttempts,
        bool prefetches,
        PriorityLane lane,
        GroupOrder? order
    )
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("jobs", new TopicSettingsPatch { MaxAttempts = maxAttempts }, partitions: 3);
        TopicPartition[] partitions = broker.PartitionsOf("jobs");
        await broker.PublishAsync(partitions[0], Batches.Of("a", "poison", "b"));
        await broker.PublishAsync(partitions[1], Batches.Of(lane, "c", "d"));
        await broker.PublishAsync(partitions[2], Batches.Of("e"));
        Worker worker = new(broker.Groups, "workers", "jobs", order: order);
        List<string> processed = [];
        int crashes = 0;

        await Eventually.TrueAsync(
            async () =>
            {
                List<Delivered> held = [.. await worker.PollAsync(visibility: Visibility)];
                while (prefetches && await worker.PollAsync(visibility: Visibility) is { Count: > 0 } more)
                {
                    held.AddRange(more);
                }

                if (held.Exists(static message => message.Value == "poison"))
                {
                    crashes++;
                    await broker.ExpireLeasesAsync(Visibility);
                }
                else
                {
                    await worker.AckAsync(held);
                    processed.AddRange(held.Select(static message => message.Value));
                }

                return (await broker.Groups.DescribeAsync("workers", default)).Value.Partitions.All(static partition =>
                    partition is { Lag: 0, Error.Code: ErrorCode.None }
                );
            },
            "every message is settled"
        );

        Assert.Equal(["a", "b", "c", "d", "e"], processed.Order(StringComparer.Ordinal));
        Assert.Equal(["poison"], await new Worker(broker.Groups, "readers", "jobs.dlq").ValuesAsync());
        Assert.Equal(Math.Max(2, maxAttempts), crashes);
    }

    [Theory]
    [InlineData(0, null)]
    [InlineData(9, null)]
    [InlineData(9, GroupOrder.Key)]
    public async Task A_crash_costs_other_jobs_two_attempts_and_its_cause_backs_off(int neighbours, GroupOrder? order)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        DeclareGroupRequest request = new("billing", DeclareMode.CreateOrUpdate, static _ =>
            DeclaredGroups.OfOrders with
            {
                MaxAttempts = 10,
                RetryScheduleMillis = [1, 1, 300_000, 600_000],
            }
        )
        {
            Order = order ?? GroupOrder.None,
        };
        (await broker.GroupAdmin.DeclareAsync(request, default)).Require();
        await broker.PublishAsync(
            partition,
            Batches.Keyed(["p=poison", .. Enumerable.Range(0, neighbours).Select(static i => $"{i}=good")])
        );
        Worker worker = new(broker.Groups, "billing", "orders", order: order);
        List<int> attempts = [];

        for (int crashes = 0; crashes < 3 || attempts.Count < neighbours; )
        {
            IReadOnlyList<Delivered> held = await worker.PollAsync(visibility: Visibility);
            Assert.NotEmpty(held);
            if (held.Any(static one => one.Value == "poison"))
            {
                crashes++;
                await broker.ExpireLeasesAsync(Visibility);
                continue;
            }

            await worker.AckAsync(held);
            attempts.AddRange(held.Select(static one => one.Attempt));
        }

        Assert.Equal(Enumerable.Repeat(3, neighbours), attempts);
        Assert.Empty(await worker.PollAsync());
        broker.Time.Advance(TimeSpan.FromMinutes(5));
        Assert.Equal(4, Assert.Single(await worker.PollAsync(visibility: Visibility)).Attempt);
        await broker.ExpireLeasesAsync(Visibility);
        broker.Time.Advance(TimeSpan.FromMinutes(5));
        Assert.Empty(await worker.PollAsync());
    }

    [Fact]
    public async Task An_attempt_that_a_consumer_shared_with_another_failed_message_was_not_isolated()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("jobs"), Batches.Of("good", "bad"));
        Worker worker = new(broker.Groups, "workers", "jobs");
        TimeSpan visibility = TimeSpan.FromSeconds(10);
        await worker.SettleAsync(Settlement.Return, await worker.PollAsync(max: 1), TimeSpan.Zero);

        foreach ((int good, int bad) in ((int, int)[])[(2, 1), (3, 2)])
        {
            Delivered[] held = [await worker.NextAsync(visibility), await worker.NextAsync(visibility)];
            Assert.Equal([("good", good), ("bad", bad)], held.Select(static message => (message.Value, message.Attempt)));
            await broker.ExpireLeasesAsync(visibility);
        }

        Delivered isolated = await worker.NextAsync(visibility);
        Assert.Equal(("good", 4), (isolated.Value, isolated.Attempt));
    }

    [Fact]
    public async Task A_consumer_holds_one_suspect_across_all_leaders()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync(TopicSettings.Default with { MaxAttempts = 2 }, partitions: 2);
        await cluster.ElectAsync("n2"); // partition 1 stays on n1
        BrokerApi api = cluster["n3"].Broker.Api;
        foreach (int index in (int[])[0, 1])
        {
            TopicPartition partition = cluster.Partition with { Partition = new PartitionIndex(index) };
            Assert.True((await api.Routes.PublishAsync(new PublishRequest(partition, Batches.Of("a", "b"), Acks.All))).IsOk);
        }

        Worker worker = new(api.Groups, "workers", "orders");
        List<Delivered> batch = [];
        await Eventually.TrueAsync(
            async () =>
            {
                batch.AddRange(await worker.PollAsync(visibility: TimeSpan.FromHours(1)));
                return batch.Count == 4;
            },
            "all messages are leased"
        );
        await worker.SettleAsync(
            Settlement.Extend,
            batch.DistinctBy(static one => one.Partition).Select(static one => one with { Receipt = one.Receipt with { Count = 2 } }),
            TimeSpan.FromMilliseconds(1)
        );

        for (int i = 0; i < batch.Count; i++)
        {
            Delivered suspect = Assert.Single(await worker.PollAsync(visibility: TimeSpan.FromHours(1), wait: TimeSpan.FromSeconds(30)));
            Assert.Empty(await worker.PollAsync());
            await worker.AckAsync(suspect);
        }
    }

    [Fact]
    public async Task An_isolated_attempt_is_repeated_if_the_consumer_held_a_failed_message_of_another_leader()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync(TopicSettings.Default with { MaxAttempts = 2 }, partitions: 2);
        await cluster.ElectAsync("n2"); // partition 1 stays on n1
        BrokerApi api = cluster["n3"].Broker.Api;
        Worker worker = new(api.Groups, "billing", "orders");
        TimeSpan hour = TimeSpan.FromHours(1);
        TopicPartition other = cluster.Partition with { Partition = new PartitionIndex(1) };
        Assert.True((await api.Routes.PublishAsync(new PublishRequest(cluster.Partition, Batches.Of("good", "also"), Acks.All))).IsOk);
        Delivered first = (await worker.PollAsync(visibility: hour, wait: TimeSpan.FromSeconds(30)))[0];
        await worker.SettleAsync(
            Settlement.Extend,
            [first with { Receipt = first.Receipt with { Count = 2 } }],
            TimeSpan.FromMilliseconds(1)
        );
        await worker.AckAsync(await worker.NextAsync(hour));
        Delivered suspect = await worker.NextAsync(hour);
        Assert.True((await api.Routes.PublishAsync(new PublishRequest(other, Batches.Of("bad"), Acks.All))).IsOk);
        await worker.SettleAsync(Settlement.Return, [await worker.NextAsync(hour)], TimeSpan.Zero);
        Assert.Equal("bad", (await worker.NextAsync(hour)).Value);

        await worker.SettleAsync(Settlement.Extend, [suspect], TimeSpan.FromMilliseconds(1));

        Assert.Equal(suspect.Value, (await worker.NextAsync(hour)).Value);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Trait("Speed", "Slow")]
    public async Task Leases_that_expire_together_on_different_leaders_are_isolated(int maxAttempts)
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync(TopicSettings.Default with { MaxAttempts = maxAttempts }, partitions: 2);
        await cluster.ElectAsync("n2"); // partition 1 stays on n1
        BrokerApi api = cluster["n3"].Broker.Api;
        foreach (int index in (int[])[0, 1])
        {
            TopicPartition partition = cluster.Partition with { Partition = new PartitionIndex(index) };
            Assert.True((await api.Routes.PublishAsync(new PublishRequest(partition, Batches.Of("a"), Acks.All))).IsOk);
        }

        Worker worker = new(api.Groups, "workers", "orders");
        List<Delivered> batch = [];
        await Eventually.TrueAsync(
            async () =>
            {
                batch.AddRange(await worker.PollAsync(visibility: TimeSpan.FromHours(1)));
                return batch.Count == 2;
            },
            "all messages are leased"
        );
        await worker.SettleAsync(Settlement.Extend, batch, TimeSpan.FromMilliseconds(1));

        for (int i = 0; i < batch.Count; i++)
        {
            Delivered suspect = Assert.Single(await worker.PollAsync(visibility: TimeSpan.FromHours(1), wait: TimeSpan.FromSeconds(30)));
            Assert.Empty(await worker.PollAsync());
            await worker.AckAsync(suspect);
        }
    }

    [Theory]
    [InlineData(1, null)]
    [InlineData(2, null)]
    [InlineData(2, GroupOrder.Key)]
    [Trait("Speed", "Slow")]
    public async Task A_new_leader_isolates_the_suspects_of_its_predecessor(int maxAttempts, GroupOrder? order)
    {
        VirtualDisk disk = new();
        await using (TestBroker broker = TestBroker.Open(disk))
        {
            TopicPartition jobs = await broker.CreateAsync("jobs", new TopicSettingsPatch { MaxAttempts = maxAttempts });
            await broker.PublishAsync(jobs, Batches.Keyed("x=a", "y=b", "z=c"));
            Assert.Equal(3, (await new Worker(broker.Groups, "workers", "jobs", order: order).PollAsync(visibility: Visibility)).Count);
            await broker.ExpireLeasesAsync(Visibility);
        }

        await using TestBroker restarted = TestBroker.Open(disk);
        Worker worker = new(restarted.Groups, "workers", "jobs", order: order);
        foreach (string value in (string[])["a", "b", "c"])
        {
            IReadOnlyList<Delivered> held = [];
            await Eventually.TrueAsync(async () => (held = await worker.PollAsync()).Count > 0, "a suspect is delivered");
            Assert.Equal(value, Assert.Single(held).Value);
            await worker.AckAsync(held);
        }
    }

    [Theory]
    [InlineData(1, 3)]
    [InlineData(2, 1)]
    public async Task A_new_leader_knows_whether_leases_have_expired_twice(int crashes, int firstPoll)
    {
        VirtualDisk disk = new();
        await using (TestBroker broker = TestBroker.Open(disk))
        {
            await broker.PublishAsync(
                await broker.CreateAsync("jobs", new TopicSettingsPatch { MaxAttempts = 10 }),
                Batches.Of("a", "b", "c")
            );
            for (int i = 0; i < crashes; i++)
            {
                Assert.Equal(3, (await new Worker(broker.Groups, "workers", "jobs").PollAsync(visibility: Visibility)).Count);
                await broker.ExpireLeasesAsync(Visibility);
            }
        }

        await using TestBroker restarted = TestBroker.Open(disk);
        Assert.Equal(firstPoll, (await restarted.PollSoonAsync(new Worker(restarted.Groups, "workers", "jobs"))).Count);
    }

    /// <summary>The steps precede a restart. After the given number of further crashes, a poll receives one suspect or all messages.</summary>
    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(FormatLevel.Six, "crash nack", 1, 1)]
    [InlineData(FormatLevel.Six, "imitate", 0, 3)]
    [InlineData(FormatLevel.Six, "crash crash nack", 0, 3)]
    [InlineData(FormatLevel.Five, "crash", 1, 1)]
    [InlineData(FormatLevel.Five, "crash crash", 0, 1)]
    public async Task A_new_leader_knows_the_number_of_expired_leases(byte level, string steps, int laterCrashes, int firstPoll)
    {
        VirtualDisk disk = new();
        await using (TestBroker broker = TestBroker.Open(disk))
        {
            (await broker.Metadata.ProposeAsync(new FormClusterCommand("test") { Level = level }, default)).Require();
            await broker.PublishAsync(
                await broker.CreateAsync("jobs", new TopicSettingsPatch { MaxAttempts = 10 }),
                Batches.Of("a", "b", "c")
            );
            Worker before = new(broker.Groups, "workers", "jobs");
            foreach (string step in steps.Split(' '))
            {
                if (step == "crash")
                {
                    Assert.Equal(3, (await before.PollAsync(visibility: Visibility)).Count);
                    await broker.ExpireLeasesAsync(Visibility);
                    continue;
                }

                string reason =
                    step == "imitate"
                        ? "the lease expired before the consumer settled the message; an earlier lease expired too"
                        : "failed";
                for (int returned = 0; returned < 3; )
                {
                    IReadOnlyList<Delivered> held = await before.PollAsync(max: 3 - returned);
                    await before.SettleAsync(Settlement.Return, held, TimeSpan.FromMinutes(1), reason);
                    Assert.NotEmpty(held);
                    returned += held.Count;
                }
            }
        }

        await using TestBroker restarted = TestBroker.Open(disk);
        restarted.Time.Advance(TimeSpan.FromMinutes(2));
        Worker worker = new(restarted.Groups, "workers", "jobs");
        for (int i = 0; i < laterCrashes; i++)
        {
            Assert.Equal(3, (await restarted.PollSoonAsync(worker)).Count);
            await restarted.ExpireLeasesAsync(TimeSpan.FromHours(10));
        }

        Assert.Equal(firstPoll, (await restarted.PollSoonAsync(worker)).Count);
    }

    [Fact]
    public async Task Suspects_are_delivered_in_order_of_priority()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition jobs = await broker.CreateAsync("jobs", new TopicSettingsPatch { MaxAttempts = 2 });
        await broker.PublishAsync(jobs, Batches.Of(PriorityLane.Low, "low"));
        await broker.PublishAsync(jobs, Batches.Of(PriorityLane.High, "high"));
        Worker worker = new(broker.Groups, "workers", "jobs");
        await worker.PollAsync(visibility: Visibility);

        await broker.ExpireLeasesAsync(Visibility);

        Assert.Equal("high", (await worker.NextAsync(Visibility)).Value);
    }
}
