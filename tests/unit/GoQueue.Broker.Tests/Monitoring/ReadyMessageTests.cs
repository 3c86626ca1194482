using GoQueue.Broker.Groups;
using GoQueue.Broker.Monitoring;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Monitoring;

/// <summary>A message is ready if a poll could get it now.</summary>
public sealed class ReadyMessageTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public async Task The_age_counts_from_the_append_and_needs_no_read()
    {
        await using TestBroker broker = TestBroker.Open();
        broker.Time.Advance(Minute);
        Worker worker = await StartAsync(broker, DeclaredGroups.OfOrders, "a=1", "b=2", "c=3");
        broker.Time.Advance(Minute);

        Assert.Equal(new QueueCounts(3, 3, 60_000, 0, 0), (await QueueAsync(broker)).Counts);
        Assert.Equal(0, broker.Metrics.Monitoring.Totals().BytesOut);

        await worker.PollAsync(max: 1, Hour);
        Assert.Equal(new QueueCounts(3, 2, 60_000, 1, 0), (await QueueAsync(broker)).Counts);
    }

    [Fact]
    public async Task A_retry_is_ready_from_the_end_of_its_backoff()
    {
        await using TestBroker broker = TestBroker.Open();
        Worker worker = await StartAsync(broker, DeclaredGroups.OfOrders, "a=1", "b=2");
        IReadOnlyList<Delivered> jobs = await worker.PollAsync();
        await worker.SettleAsync(Settlement.Return, jobs.Take(1), Hour);
        await worker.SettleAsync(Settlement.Return, jobs.Skip(1), Minute);
        Assert.Equal(new QueueCounts(2, 0, 0, 0, 2) { Failed = 2 }, (await QueueAsync(broker)).Counts);

        broker.Time.Advance(1.5 * Minute);

        Assert.Equal(new QueueCounts(2, 1, 30_000, 0, 2) { Failed = 2 }, (await QueueAsync(broker)).Counts);
    }

    [Fact]
    public async Task A_durable_lease_is_in_flight_after_a_restart_and_ready_after_its_expiry()
    {
        VirtualDisk disk = new();
        await using (TestBroker before = TestBroker.Open(disk))
        {
            Worker worker = await StartAsync(before, DeclaredGroups.OfOrders with { DurableLeases = true }, "a=1");
            await worker.PollAsync(visibility: Minute);
        }

        await using TestBroker broker = TestBroker.Open(disk);
        await Eventually.TrueAsync(async () => (await QueueAsync(broker)).UnavailablePartitions == 0, "the partition is open");
        Assert.Equal(new QueueCounts(1, 0, 0, 1, 0), (await QueueAsync(broker)).Counts);

        await broker.ExpireLeasesAsync(2 * Minute);

        await Eventually.TrueAsync(async () => (await QueueAsync(broker)).Counts is { Ready: 1, InFlight: 0 }, "the job is ready");
    }

    [Fact]
    public async Task A_pause_hides_the_backlog_and_adds_no_age()
    {
        await using TestBroker broker = TestBroker.Open();
        await StartAsync(broker, DeclaredGroups.OfOrders, "a=1");
        await broker.Groups.PauseAsync("billing", isPaused: true, default);
        broker.Time.Advance(Minute);
        Assert.Equal(new QueueCounts(1, 0, 0, 0, 0), (await QueueAsync(broker)).Counts);

        await broker.Groups.PauseAsync("billing", isPaused: false, default);

        Assert.Equal(new QueueCounts(1, 1, 0, 0, 0), (await QueueAsync(broker)).Counts);
    }

    [Theory]
    [InlineData(GroupOrder.Key, null)]
    [InlineData(GroupOrder.None, 1)]
    public async Task A_message_behind_its_key_is_not_ready_before_a_poll_has_reached_it(GroupOrder order, int? keyConcurrency)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition orders = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { KeyConcurrency = keyConcurrency }, order: order);
        await broker.PublishAsync(orders, Batches.Keyed("a=1"));
        Assert.Single(await new Worker(broker.Groups, "billing", "orders").PollAsync(visibility: Hour));

        await broker.PublishAsync(orders, Batches.Keyed("a=2", "b=1", "a=3"));

        Assert.Equal(new QueueCounts(4, 1, 0, 1, 0), (await QueueAsync(broker)).Counts);
    }

    [Fact]
    public async Task Dead_letters_and_redrives_count_only_for_their_group()
    {
        await using TestBroker broker = TestBroker.Open();
        Worker worker = await StartAsync(broker, DeclaredGroups.OfOrders, "a=1", "b=2");
        Worker other = new(broker.Groups, "audit", "orders");
        await other.AckAsync(await other.PollAsync());
        await worker.SettleAsync(Settlement.Reject, await worker.PollAsync());
        await Eventually.TrueAsync(async () => await QueueAsync(broker) is { Dead: 2, Lag: 0 }, "both jobs are dead");
        Assert.Equal(0, (await QueueAsync(broker, "audit")).Dead);

        await broker.RunRedriveAsync("orders.dlq", new RedriveChoice());

        await Eventually.TrueAsync(async () => await QueueAsync(broker) is { Dead: 0, Counts.Ready: 2 }, "both jobs are ready");
        Assert.Equal(default, (await QueueAsync(broker, "audit")).Counts);
        Assert.Equal(0, (await broker.Groups.DescribeAsync("audit", default)).Value.Partitions.Sum(static one => one.Lag));
    }

    [Fact]
    public async Task An_SQS_dead_letter_queue_has_no_ready_messages()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders");
        TopicPartition failed = await broker.CreateAsync("failed");
        GroupSettings queue = DeclaredGroups.OfOrders with { DurableLeases = true, Queue = new QueueSettings(0, "{}") };
        await broker.GroupAdmin.DeclareAsync(queue with { Topics = ["failed"] }, name: "failed.sqs");
        await broker.GroupAdmin.DeclareAsync(queue with { MaxAttempts = 1, DeadLetterTopic = "failed" }, name: "orders.sqs");

        await broker.PublishAsync(failed, Batches.Of("a"));

        Assert.Equal(new QueueCounts(1, 0, 0, 0, 0), (await QueueAsync(broker, "failed.sqs")).Counts);
    }

    [Theory]
    [InlineData(Settlement.Return, ActivityState.Stalled)]
    [InlineData(Settlement.Snooze, ActivityState.Idle)]
    public async Task A_queue_whose_jobs_all_failed_is_stalled_but_a_resting_one_is_not(Settlement settlement, ActivityState expected)
    {
        await using TestBroker broker = TestBroker.Open();
        Worker worker = await StartAsync(broker, DeclaredGroups.OfOrders, "a=1", "b=2", "c=3");
        await broker.Monitor.SampleAsync(default);
        await worker.SettleAsync(settlement, await worker.PollAsync(), Hour);

        for (int i = 0; i < MonitoringHistory.MinSteps; i++)
        {
            broker.Time.Advance(MonitoringHistory.Step);
            await broker.Monitor.SampleAsync(default);
        }

        Assert.Equal(expected, Assert.Single((await broker.Monitor.MeasureAsync(null, default)).Groups).Activity);
    }

    [Fact]
    public async Task A_partition_counts_once_with_two_leaders_and_with_none()
    {
        await using TestBroker broker = TestBroker.Open();
        await StartAsync(broker, DeclaredGroups.OfOrders, "a=1", "b=2");
        NodeReport report = (await broker.Monitor.CollectAsync(ReportScope.Sample, default)).Reports.Values.Single();

        ClusterSnapshot both = SnapshotOf(broker, null, NodeReport.Read(report.Write())!, report);
        ClusterSnapshot none = SnapshotOf(broker, both);

        Assert.All([both, none], static one => Assert.Equal(new QueueCounts(2, 2, 0, 0, 0), one.Groups[0].Topics[0].Counts));
    }

    [Fact]
    public async Task A_queue_has_no_gauges_until_each_of_its_partitions_was_measured()
    {
        await using TestBroker broker = TestBroker.Open();
        await StartAsync(broker, DeclaredGroups.OfOrders, "a=1");
        ClusterSnapshot measured = await broker.Monitor.CollectAsync(ReportScope.Sample, default);

        Assert.Equal(0, Exported(SnapshotOf(broker, SnapshotOf(broker, null))));
        Assert.Equal(1, Exported(SnapshotOf(broker, SnapshotOf(broker, measured))));

        static int Exported(ClusterSnapshot snapshot) => new ClusterSample(snapshot, [.. snapshot.Groups], null).Complete.Length;
    }

    [Fact]
    public async Task The_old_timestamp_that_a_new_leader_reports_adds_no_age()
    {
        await using TestBroker broker = TestBroker.Open();
        await StartAsync(broker, DeclaredGroups.OfOrders, "a=1");
        ClusterSnapshot before = await broker.Monitor.CollectAsync(ReportScope.Sample, default);
        NodeReport report = before.Reports.Values.Single();
        PartitionReport partition = report.Details!.Single();
        BacklogReport inherited = partition.Backlogs.Single() with { Counts = new(1, 1, 86_400_000, 0, 0) };
        broker.Time.Advance(Minute);

        ClusterSnapshot after = SnapshotOf(broker, before, report with { Details = [partition with { Backlogs = [inherited] }] });

        Assert.Equal(60_000, after.Groups[0].Topics[0].Counts.ReadyAgeMillis);
    }

    [Fact]
    public async Task The_backlog_of_a_limited_group_has_no_age_after_a_restart()
    {
        VirtualDisk disk = new();
        await using (TestBroker before = TestBroker.Open(disk))
        {
            TopicPartition orders = await before.CreateAsync("orders");
            await before.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Concurrency = 1 });
            using RecordBatchBuilder builder = new();
            Assert.True(builder.TryAppend(new UnixMillis(UnixMillis.From(before.Time).Value - 1_800_000), [], "old"u8, int.MaxValue));
            await before.PublishAsync(orders, builder.Build());
        }

        await using TestBroker broker = TestBroker.Open(disk);
        await Eventually.TrueAsync(async () => (await QueueAsync(broker)).Counts.Ready == 1, "the job is ready");

        Assert.Equal(0, (await QueueAsync(broker)).Counts.ReadyAgeMillis);
    }

    [Fact]
    public async Task A_hung_worker_that_blocks_a_key_stalls_its_group()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition orders = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders, order: GroupOrder.Key);
        await broker.PublishAsync(orders, Batches.Keyed("a=1", "a=2"));
        Assert.Single(await new Worker(broker.Groups, "billing", "orders").PollAsync(max: 1, Hour));

        for (int i = 0; i < 62; i++)
        {
            Assert.False((await QueueAsync(broker)).IsOverdue);
            await broker.Monitor.SampleAsync(default);
            broker.Time.Advance(MonitoringHistory.Step);
        }

        Assert.Equal(ActivityState.Stalled, Assert.Single((await broker.Monitor.MeasureAsync(null, default)).Groups).Activity);
    }

    [Fact]
    public async Task One_node_exports_the_gauges_and_a_successor_needs_no_new_sample()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        string[] nodes = ["n1", "n2", "n3"];
        await Task.WhenAll(nodes.Select(node => cluster[node].Broker.Services.Monitor.SampleAsync(default)));
        string first = Assert.Single(nodes, Exports);

        await cluster.FenceAsync(first);

        Assert.NotEqual(first, Assert.Single(nodes, Exports));

        bool Exports(string node) => cluster[node].Broker.Services.Monitor.Latest!.IsExportedBy(new NodeId(node), cluster.Metadata.Image);
    }

    private static ClusterSnapshot SnapshotOf(TestBroker broker, ClusterSnapshot? previous, params NodeReport[] ofNodes)
    {
        Dictionary<NodeId, NodeReport> reports = ofNodes
            .Index()
            .ToDictionary(static one => new NodeId($"n{one.Index}"), static one => one.Item);
        return new(
            broker.Metadata.Image,
            reports,
            ReportScope.All,
            new(broker.Metadata.Image, reports, previous?.Backlogs, UnixMillis.From(broker.Time))
        );
    }

    private static async Task<Worker> StartAsync(TestBroker broker, GroupSettings settings, params string[] jobs)
    {
        TopicPartition orders = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(settings);
        await broker.PublishAsync(orders, Batches.Keyed(jobs));
        return new Worker(broker.Groups, "billing", "orders");
    }

    private static async Task<SubscriptionStatistics> QueueAsync(TestBroker broker, string group = "billing") =>
        Assert.Single((await broker.Monitor.MeasureAsync(null, default)).Groups.Single(one => one.Group.Name == group).Topics);
}
