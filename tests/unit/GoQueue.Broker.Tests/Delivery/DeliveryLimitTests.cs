using System.Collections.Frozen;
using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Limits;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Registration;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

public sealed class DeliveryLimitTests
{
    private static readonly DeliveryRate Hourly = new(1, 3_600_000);
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_message_that_is_released_repeatedly_does_not_take_every_permit()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of("unknown", "a", "b"));
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Concurrency = 1 });
        Worker worker = new(broker.Groups, "billing", "orders");

        List<string> received = [];
        while (received.Count < 5)
        {
            Delivered message = await worker.NextAsync(TimeSpan.FromHours(1));
            received.Add(message.Value);
            await worker.SettleAsync(message.Value == "unknown" ? Settlement.Withdraw : Settlement.Acknowledge, [message]);
        }

        Assert.Equal(["unknown", "unknown", "a", "b", "unknown"], received);
    }

    [Fact]
    public async Task A_message_that_is_released_repeatedly_does_not_block_those_that_were_released_once()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of("unknown", "a", "b"));
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Concurrency = 1 });
        Worker worker = new(broker.Groups, "billing", "orders");

        // The previous version of the worker knows no type.
        HashSet<string> released = [];
        for (int polls = 0; polls < 20 && released.Count < 3; polls++)
        {
            Delivered message = await worker.NextAsync(TimeSpan.FromHours(1));
            released.Add(message.Value);
            await worker.SettleAsync(Settlement.Withdraw, [message], TimeSpan.Zero);
        }

        Assert.Equal(["a", "b"], await ProcessKnownAsync(worker));
    }

    [Fact]
    public async Task A_message_that_is_released_repeatedly_does_not_block_its_key()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Keyed("k=unknown", "k=a", "k=b"));
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { KeyConcurrency = 1 });

        Assert.Equal(["a", "b"], await ProcessKnownAsync(new Worker(broker.Groups, "billing", "orders")));
    }

    [Fact]
    public async Task A_message_that_is_released_repeatedly_does_not_block_a_retry()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of("unknown", "a"));
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Concurrency = 1 });
        Worker worker = new(broker.Groups, "billing", "orders");

        List<string> received = [];
        while (received.Count < 4)
        {
            Delivered message = await worker.NextAsync(TimeSpan.FromHours(1));
            received.Add(message.Value);
            await worker.SettleAsync(message.Value == "unknown" ? Settlement.Withdraw : Settlement.Return, [message], TimeSpan.Zero);
        }

        Assert.Equal(["unknown", "unknown", "a", "a"], received);
    }

    [Fact]
    public async Task The_rate_is_shared_by_all_partitions_and_waiting_costs_no_attempt()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders", partitions: 3);
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Rate = new(100, 1000) });
        foreach (TopicPartition partition in broker.PartitionsOf("orders"))
        {
            await broker.PublishAsync(partition, Batches.Of([.. Enumerable.Repeat("job", 100)]));
        }

        Worker worker = new(broker.Groups, "billing", "orders");
        List<Delivered> jobs = [.. await worker.PollAsync()];
        Assert.Equal(11, jobs.Count);
        for (int step = 0; step < 40; step++)
        {
            broker.Time.Advance(TimeSpan.FromMilliseconds(25));
            jobs.AddRange(await worker.PollAsync());
        }

        Assert.Equal(111, jobs.Count);
        Assert.All(jobs, static job => Assert.Equal(1, job.Attempt));
    }

    [Theory]
    [InlineData(DeliveryLimit.Concurrency, GroupOrder.None)]
    [InlineData(DeliveryLimit.KeyConcurrency, GroupOrder.None)]
    [InlineData(DeliveryLimit.KeyConcurrency, GroupOrder.Key)]
    [Trait("Speed", "Slow")]
    public async Task An_extension_keeps_a_slot_and_an_acknowledgement_wakes_a_waiting_poll(DeliveryLimit limit, GroupOrder order)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        Worker worker = new(broker.Groups, "billing", "orders");
        bool isPerKey = limit == DeliveryLimit.KeyConcurrency;
        await broker.GroupAdmin.DeclareAsync(
            DeclaredGroups.OfOrders with
            {
                Concurrency = isPerKey ? null : 2,
                KeyConcurrency = isPerKey ? 2 : null,
            },
            order: order
        );
        Offset first = (await broker.PublishAsync(partition, Batches.Of("1", "2", "3", "4", "5"))).BaseOffset;
        IReadOnlyList<Delivered> jobs = await worker.PollAsync();
        await worker.SettleAsync(Settlement.Extend, jobs, Long);
        Assert.Empty(await worker.PollAsync());
        Assert.Equal(
            limit,
            (await broker.Groups.DescribeMessagesAsync("billing", partition, first + 2, first + 3, default)).Require().Limit
        );

        Task<IReadOnlyList<Delivered>> waiting = worker.PollAsync(wait: Long);
        await worker.AckAsync(jobs);
        Assert.Equal([("3", 1), ("4", 1)], (await waiting.WaitAsync(Long)).Select(static job => (job.Value, job.Attempt)));
    }

    [Theory]
    [InlineData(GroupOrder.None, PriorityLane.Normal, 150)]
    [InlineData(GroupOrder.None, PriorityLane.Low, 150)]
    [InlineData(GroupOrder.Key, PriorityLane.Normal, 50)]
    [Trait("Speed", "Slow")]
    public async Task A_throttled_key_does_not_block_other_keys(GroupOrder order, PriorityLane lane, int thousands)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        Worker worker = new(broker.Groups, "billing", "orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { KeyRate = Hourly }, order: order);
        for (int i = 0; i < thousands; i++)
        {
            await broker.PublishAsync(partition, Repeated("hot"u8, lane, 1000));
        }

        await broker.PublishAsync(partition, Repeated("cold"u8, lane, 1));
        List<Delivered> jobs = [];
        while (jobs.Count < 2)
        {
            jobs.AddRange(await worker.PollAsync(wait: Long).WaitAsync(Long));
        }

        Assert.Equal(["hot", "cold"], jobs.Select(static job => job.Value));
        await worker.AckAsync(jobs);
        Assert.Empty(await worker.PollAsync());
        Assert.Equal(DeliveryLimit.KeyRate, (await broker.Groups.PositionOfAsync()).Limit);

        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        Assert.Equal(Enumerable.Range(1, 100).Select(i => jobs[0].Offset + i), (await worker.PollAsync()).Select(static job => job.Offset));
    }

    [Fact]
    public async Task The_urgent_message_of_a_throttled_key_goes_first()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        Worker worker = new(broker.Groups, "billing", "orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { KeyConcurrency = 1 });
        await broker.PublishAsync(partition, Repeated("k"u8, PriorityLane.Low, 5));
        Delivered running = Assert.Single(await worker.PollAsync());
        Offset urgent = (await broker.PublishAsync(partition, Repeated("k"u8, PriorityLane.Critical, 1))).BaseOffset;
        Assert.Empty(await worker.PollAsync());
        await worker.AckAsync(running);
        Assert.Equal(urgent, Assert.Single(await worker.PollAsync()).Offset);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_priorities_of_a_throttled_key_share_its_capacity_by_weight()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        Worker worker = new(broker.Groups, "billing", "orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { KeyConcurrency = 1 });
        await broker.PublishAsync(partition, Repeated("k"u8, PriorityLane.High, 500));
        Offset firstLow = (await broker.PublishAsync(partition, Repeated("k"u8, PriorityLane.Low, 500))).BaseOffset;

        int low = 0;
        for (int i = 0; i < 200; i++)
        {
            Delivered job = Assert.Single(await worker.PollAsync());
            low += job.Offset >= firstLow ? 1 : 0;
            await worker.AckAsync(job);
        }

        (double lowWeight, double highWeight) = (LaneWeights.Default.Of(PriorityLane.Low), LaneWeights.Default.Of(PriorityLane.High));
        Assert.InRange(low - (200 * lowWeight / (lowWeight + highWeight)), -5, 5);
    }

    [Theory]
    [InlineData(GroupOrder.None, 1)]
    [InlineData(GroupOrder.Key, null)]
    [Trait("Speed", "Slow")]
    public async Task A_filtered_retry_in_the_parent_does_not_block_an_added_partition(GroupOrder order, int? keyConcurrency)
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Keyed("z=z1", "y=y1"));
        GroupSettings settings = DeclaredGroups.OfOrders with { KeyConcurrency = keyConcurrency };
        await broker.GroupAdmin.DeclareAsync(settings with { Filter = "key != 'y'" }, order: order);
        Worker worker = new(broker.Groups, "billing", "orders");
        await worker.SettleAsync(Settlement.Return, await worker.PollAsync(), TimeSpan.FromHours(10));
        await broker.GroupAdmin.DeclareAsync(settings with { Filter = "key == 'x'" });
        await broker.WhileTimePassesAsync(async () =>
        {
            (await broker.Topics.AddPartitionsAsync("orders", 2, null, default)).Require();
            await Eventually.TrueAsync(
                async () => (await broker.PublishAsync(broker.PartitionsOf("orders")[1], Batches.Keyed("x=x1"))).IsOk,
                "the split ends"
            );

            Assert.Equal("x1", (await worker.NextAsync(Long)).Value);
        });
    }

    [Fact]
    public async Task A_redelivery_counts_against_the_rates_but_an_expired_message_does_not()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        Worker worker = new(broker.Groups, "billing", "orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Rate = Hourly, KeyRate = Hourly });
        await broker.PublishAsync(partition, Batches.Of("expired", "live"));
        await worker.SettleAsync(Settlement.Expire, await worker.PollAsync());
        await worker.SettleAsync(Settlement.Return, [await worker.NextAsync(Long)], TimeSpan.Zero);
        Assert.Empty(await worker.PollAsync());

        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Rate = new(1, 1000), KeyRate = new(1, 1000) });
        Assert.Empty(await worker.PollAsync());
        broker.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(await worker.NextAsync(Long) is { Value: "live", Attempt: 2 });
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task In_an_added_partition_only_the_keys_with_an_earlier_backlog_wait()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Keyed("x=x1"));
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { KeyConcurrency = 1, VisibilityMillis = 3_600_000 });
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> running = await worker.PollAsync();
        await broker.WhileTimePassesAsync(async () =>
        {
            (await broker.Topics.AddPartitionsAsync("orders", 2, null, default)).Require();
            await Eventually.TrueAsync(
                async () => (await broker.PublishAsync(broker.PartitionsOf("orders")[1], Batches.Keyed("x=x2", "y=y1"))).IsOk,
                "the split ends"
            );
            Assert.Equal("y1", (await worker.NextAsync(TimeSpan.FromHours(1))).Value);
            await worker.AckAsync(running);
            Assert.Equal("x2", (await worker.NextAsync(Long)).Value);
        });
    }

    [Theory]
    [InlineData(GroupOrder.None, 1)]
    [InlineData(GroupOrder.Key, null)]
    [Trait("Speed", "Slow")]
    public async Task A_moved_key_waits_for_a_lease_whose_message_has_left_the_parent(GroupOrder order, int? keyConcurrency)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition parent = await broker.CreateAsync("orders");
        await broker.PublishAsync(parent, Batches.Keyed("x=x1"));
        GroupSettings settings = DeclaredGroups.OfOrders with { KeyConcurrency = keyConcurrency, VisibilityMillis = 36_000_000 };
        await broker.GroupAdmin.DeclareAsync(settings, order: order);
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> running = await worker.PollAsync();
        (await broker.Partitions.DeleteMessagesAsync(parent, Offset.None, default)).Require();
        await broker.WhileTimePassesAsync(async () =>
        {
            (await broker.Topics.AddPartitionsAsync("orders", 2, null, default)).Require();
            await Eventually.TrueAsync(
                async () => (await broker.PublishAsync(broker.PartitionsOf("orders")[1], Batches.Keyed("x=x2"))).IsOk,
                "the split ends"
            );
            Assert.Empty(await worker.PollAsync(wait: TimeSpan.FromSeconds(5)));
            Assert.Equal([ErrorCode.None], await worker.AckAsync(running));
            Assert.Equal("x2", (await worker.NextAsync(Long)).Value);
        });
    }

    /// <summary>Each node fails in one case, so the cases include the partition leader and the coordinator.</summary>
    [Theory]
    [InlineData("n1", "n2")]
    [InlineData("n2", "n3")]
    [InlineData("n3", "n1")]
    [Trait("Speed", "Slow")]
    public async Task Concurrency_limits_hold_across_a_failover_with_durable_leases(string failing, string surviving)
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        await cluster["n1"].PublishAsync(Batches.Keyed("x=x1", "x=x2", "y=y1", "z=z1"));
        await cluster["n1"]
            .Broker.Api.GroupAdmin.DeclareAsync(
                DeclaredGroups.OfOrders with
                {
                    Concurrency = 2,
                    KeyConcurrency = 1,
                    DurableLeases = true,
                    VisibilityMillis = 600_000,
                }
            );
        IGroupRequests groups = cluster[surviving].Broker.Api.Groups;
        Worker worker = new(groups, "billing", "orders");
        IReadOnlyList<Delivered> jobs = await worker.PollAsync(wait: Long);

        await cluster[failing].CrashAsync();
        await cluster.FenceAsync(failing);
        Task<IReadOnlyList<Delivered>> waiting = worker.PollAsync(wait: Long);
        await Eventually.TrueAsync(
            async () => (await groups.PositionOfAsync()).Limit == DeliveryLimit.Concurrency,
            "the poll is throttled"
        );
        Assert.False(waiting.IsCompleted);
        await worker.AckAsync(jobs[1]);
        Assert.Equal("z1", Assert.Single(await waiting).Value);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_surviving_coordinator_does_not_wait_for_an_offline_partition()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        NodeId coordinator = new Coordinators(new NodeId("n1")).Of(cluster.Metadata.Image, "billing");
        string failing = coordinator.Value == "n1" ? "n2" : "n1";
        await cluster.CreateAsync(null, 1, failing);
        TopicPartition healthy = new(new TopicId(Guid.NewGuid()), new PartitionIndex(0));
        PartitionImage layout = PartitionImage.New(healthy.Partition, HashRange.Equal(0, 1), NodeList.Of(coordinator));
        TopicSettings settings = TopicSettings.Default with { ReplicationFactor = 1, MinInSyncReplicas = 1 };
        await cluster.DecideAsync(new CreateTopicCommand(healthy.Topic, "refunds", settings, [layout], Batches.Time));
        BrokerApi api = cluster[coordinator.Value].Broker.Api;
        await Eventually.TrueAsync(() => cluster[coordinator.Value].Offsets(healthy).IsOk, "the partition has a leader");
        await cluster[failing].PublishAsync(Batches.Of("lost"));
        await api.GroupAdmin.DeclareAsync(
            new GroupSettings
            {
                Topics = ["orders", "refunds"],
                Concurrency = 2,
                DurableLeases = true,
                VisibilityMillis = 600_000,
            }
        );
        Assert.Single(await new Worker(api.Groups, "billing", "orders").PollAsync(wait: Long));
        Assert.True((await api.Routes.PublishAsync(new PublishRequest(healthy, Batches.Of("a", "b"), Acks.All))).IsOk);

        await cluster[failing].CrashAsync();
        await cluster.LoseOnlyReplicaAsync(failing);

        // The wait is shorter than that of a new coordinator. The lease in the offline partition still counts.
        Worker worker = new(api.Groups, "billing", "refunds");
        Assert.Equal("a", Assert.Single(await worker.PollAsync(wait: TimeSpan.FromSeconds(9))).Value);
    }

    [Fact]
    public async Task A_lost_permit_response_costs_no_rate_token()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        string leader = new Coordinators(new NodeId("n1")).Of(cluster.Metadata.Image, "billing").Value == "n1" ? "n2" : "n1";
        await cluster.CreateAsync(null, 1, leader);
        await cluster[leader].PublishAsync(Batches.Of("a", "b", "c", "d"));
        BrokerApi api = cluster[leader].Broker.Api;
        await api.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Rate = Hourly with { Burst = 3 } });
        int responses = 0;
        cluster[leader].Peers.LosesAnswer = kind =>
            Task.FromResult(kind == PeerMessageKind.GroupPermits && Interlocked.Increment(ref responses) <= 2);

        IReadOnlyList<Delivered> jobs = await new Worker(api.Groups, "billing", "orders").PollAsync(wait: Long);

        Assert.Equal(["a", "b", "c"], jobs.Select(static job => job.Value));
    }

    [Fact]
    public void A_repeated_permit_request_returns_its_tokens_once()
    {
        PermitLedger ledger = new(TimeProvider.System);
        GroupSettings settings = DeclaredGroups.OfOrders with { Rate = Hourly with { Burst = 5 } };

        Assert.Equal(4, Exchange(sequence: 1, wanted: 4));
        Exchange(sequence: 2, wanted: 0, unused: 1);
        Exchange(sequence: 2, wanted: 0, unused: 1);
        Exchange(sequence: 3, wanted: 0); // overtakes its original
        Assert.Equal(0, Exchange(sequence: 3, wanted: 5));
        Assert.Equal(2, Exchange(sequence: 4, wanted: 5));
        Exchange(sequence: 4, wanted: 0);
        Exchange(sequence: 4, wanted: 0);
        Assert.Equal(2, Exchange(sequence: 5, wanted: 5));

        int Exchange(long sequence, int wanted, int unused = 0)
        {
            PermitRequest request = new(default, default, 0, new PermitUsage(default, sequence, 0)) { Wanted = wanted, Unused = unused };
            return ledger.Exchange(request, settings, LaneWeights.Default).Messages;
        }
    }

    [Fact]
    public void A_late_refund_does_not_add_to_the_burst()
    {
        SharedRateBucket bucket = new();
        (DeliveryRate rate, TimeSpan later) = (new(100, 1000), TimeSpan.FromSeconds(1));
        PermitRequest slow = new(default, default, 0, default);
        bucket.Take(slow, rate, 11, TimeSpan.Zero);
        bucket.Take(slow with { Partition = new(default, new PartitionIndex(1)) }, rate, 11, later);

        bucket.Refund(slow with { Unused = 11 }, rate, later);
        Assert.Equal(0, bucket.Available(rate, later));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public void A_hundred_thousand_throttled_keys_fit_in_64_MiB()
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        int released = 0;
        KeyThrottle keys = new(_ => released++);
        GroupSettings settings = new() { KeyRate = Hourly };
        keys.Advance(settings, FrozenSet<uint>.Empty, Offset.Zero, TimeSpan.Zero);
        for (int i = 0; i < 300_000; i++)
        {
            MessageRun message = new(new Offset(i), 1, default);
            if (!keys.TryAdmit((uint)(i % 100_000), message, TimeSpan.Zero))
            {
                keys.Park((uint)(i % 100_000), message);
            }
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 64 << 20);
        Assert.Equal((200_000, false, 0), (keys.Parked, keys.IsFull, released));
        keys.Advance(settings, FrozenSet<uint>.Empty, Offset.Zero, TimeSpan.FromHours(1));
        Assert.Equal(100_000, released);
    }

    private static SharedBuffer Repeated(ReadOnlySpan<byte> key, PriorityLane lane, int count)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(lane: lane);
        for (int i = 0; i < count; i++)
        {
            builder.TryAppend(Batches.Time, key, key, int.MaxValue);
        }

        return builder.Build();
    }

    private static async Task<List<string>> ProcessKnownAsync(Worker worker)
    {
        List<string> known = [];
        for (int polls = 0; polls < 12; polls++)
        {
            Delivered message = await worker.NextAsync(TimeSpan.FromHours(1));
            bool isKnown = message.Value != "unknown";
            known.AddRange(isKnown ? [message.Value] : []);
            await worker.SettleAsync(isKnown ? Settlement.Acknowledge : Settlement.Withdraw, [message], TimeSpan.Zero);
        }

        return [.. known.Order()];
    }
}
