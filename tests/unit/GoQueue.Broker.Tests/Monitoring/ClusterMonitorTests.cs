using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.Activity;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Monitoring;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Offsets;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Monitoring;

/// <summary>Group activity, consumers and history. The tests advance the clock and take the samples themselves.</summary>
public sealed class ClusterMonitorTests
{
    private const int OverAMinute = MonitoringHistory.StepsPerWindow + 1;

    private static readonly TimeSpan LongLease = TimeSpan.FromHours(2);

    [Fact]
    public async Task A_group_is_active_then_idle_then_stalled_and_recovers_with_a_consumer()
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition orders, Worker worker) = await StartAsync(broker);
        Assert.Equal(ActivityState.Active, (await BillingAsync(broker.Monitor)).Activity);

        await SampleAsync(broker, OverAMinute);
        await broker.PublishAsync(orders, Batches.Of("a"));
        Assert.Equal(ActivityState.Idle, (await BillingAsync(broker.Monitor)).Activity);

        await SampleAsync(broker, OverAMinute);
        GroupStatistics stalled = await BillingAsync(broker.Monitor);
        Assert.Equal((ActivityState.Stalled, 0), (stalled.Activity, stalled.ActiveConsumers));
        Assert.Equal(TimeSpan.FromSeconds(140), Assert.Single(stalled.Consumers).SinceLastPoll);

        await worker.AckAsync(await worker.PollAsync());
        Assert.Equal(ActivityState.Active, (await BillingAsync(broker.Monitor)).Activity);
    }

    [Fact]
    public async Task Long_jobs_and_paused_groups_are_not_stalled_but_a_failing_group_is()
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition orders, Worker worker) = await StartAsync(broker);
        await broker.PublishAsync(orders, Batches.Of("a"));
        IReadOnlyList<Delivered> job = await worker.PollAsync(visibility: LongLease);
        await SampleAsync(broker, 40);
        GroupStatistics working = await BillingAsync(broker.Monitor);
        Assert.Equal((ActivityState.Active, 1), (working.Activity, Assert.Single(working.Consumers).InFlight));

        await worker.SettleAsync(Settlement.Return, job);
        await SampleAsync(broker, 1);
        Assert.Equal(ActivityState.Stalled, (await BillingAsync(broker.Monitor)).Activity);

        await broker.Groups.PauseAsync("billing", isPaused: true, default);
        Assert.Equal(ActivityState.Active, (await BillingAsync(broker.Monitor)).Activity);
    }

    [Fact]
    public async Task A_group_whose_jobs_have_all_failed_is_stalled_after_a_minute_and_failing_after_two()
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition orders, Worker worker) = await StartAsync(broker);
        await broker.PublishAsync(orders, Batches.Of("a", "b", "c"));
        await worker.SettleAsync(Settlement.Return, await worker.PollAsync(), TimeSpan.FromHours(1));

        await SampleAsync(broker, OverAMinute);
        GroupStatistics early = await BillingAsync(broker.Monitor);
        Assert.Equal((ActivityState.Stalled, false), (early.Activity, Assert.Single(early.Topics).Trend.IsFailing));

        await SampleAsync(broker, OverAMinute);
        Assert.True(Assert.Single((await BillingAsync(broker.Monitor)).Topics).Trend.IsFailing);
    }

    [Fact]
    public async Task A_sample_counts_each_active_consumer_once_without_listing_it()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders");
        await new Worker(broker.Groups, "billing", "orders", "silent").PollAsync();
        broker.Time.Advance(TimeSpan.FromMinutes(2));
        await new Worker(broker.Groups, "billing", "orders", "one").PollAsync();
        await new Worker(broker.Groups, "billing", "orders", "two").PollAsync();
        NodeReport local = (await broker.Monitor.CollectAsync(ReportScope.Sample, default)).Reports.Values.Single();

        Dictionary<NodeId, NodeReport> reports = new()
        {
            [new NodeId("one")] = local,
            [new NodeId("two")] = NodeReport.Read(local.Write())!,
        };

        Assert.Empty(local.Consumers);
        ClusterBacklogs backlogs = new(broker.Metadata.Image, reports, null, default);
        Assert.Equal(
            2,
            Assert.Single(new ClusterSnapshot(broker.Metadata.Image, reports, ReportScope.All, backlogs).Groups).ActiveConsumers
        );
    }

    [Fact]
    public async Task History_counts_messages_but_not_state_records()
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition orders, Worker worker) = await StartAsync(broker);
        await broker.PublishAsync(orders, Messages(50));
        await worker.AckAsync(await worker.PollAsync(max: 20));
        await worker.SettleAsync(Settlement.Return, await worker.PollAsync(max: 10), LongLease);
        await SampleAsync(broker, 2);

        GroupStatistics billing = await BillingAsync(broker.Monitor);
        (long, MessageRates)[] expected = [(30, new MessageRates(5, 2, 1, 0)), (30, default)];
        Assert.Equal(expected, Values(broker.Monitor.GroupHistory(billing.Group.Id, static _ => true)));
        Assert.Equal(expected, Values(broker.Monitor.TopicHistory(orders.Topic, static _ => true)));
        Assert.Equal(expected, Values(broker.Monitor.ClusterHistory()));
        Assert.Equal((0, new MessageRates(5, 0, 0, 0)), Values(broker.Monitor.TopicHistory(orders.Topic, static _ => false))[0]);
        Assert.Equal([true, false], broker.Monitor.ClusterHistory().Select(static sample => sample.Io!.PublishP99.HasValue));
        Assert.Equal((1, 0.5), (billing.Consumers[0].AckRate, billing.Consumers[0].FailureRate));

        static (long, MessageRates)[] Values(IEnumerable<HistorySample> samples) => [.. samples.Select(static one => (one.Lag, one.Rates))];
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(20, false)]
    [Trait("Speed", "Slow")]
    public async Task A_group_falls_behind_only_if_its_backlog_grows(int acknowledged, bool isFallingBehind)
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition orders, Worker worker) = await StartAsync(broker);
        await broker.PublishAsync(orders, Messages(100));
        for (int i = 0; i < MonitoringHistory.MinSteps; i++)
        {
            await broker.PublishAsync(orders, Messages(20));
            await worker.AckAsync(await worker.PollAsync(max: acknowledged));
            await SampleAsync(broker, 1);
        }

        GroupStatistics billing = await BillingAsync(broker.Monitor);
        Assert.Equal((ActivityState.Active, isFallingBehind), (billing.Activity, billing.Topics[0].Trend.IsFallingBehind));
    }

    [Fact]
    public async Task Offset_commits_count_as_progress_and_unread_partitions_as_lag()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition first = await broker.CreateAsync("orders", partitions: 2);
        await broker.PublishAsync(first, Messages(30));
        await broker.PublishAsync(first with { Partition = new PartitionIndex(1) }, Messages(7));
        foreach (int offset in new[] { 0, 20 })
        {
            await broker.Groups.CommitAsync(
                new CommitRequest("billing", null, [new CommittedPosition(first, new Offset(offset))]),
                default
            );
            await SampleAsync(broker, 1);
        }

        SubscriptionStatistics orders = Assert.Single((await BillingAsync(broker.Monitor)).Topics);
        Assert.Equal((17, 2), (orders.Lag, orders.Trend.Rates.Acknowledged));

        // Kafka clients commit to the metadata log, which leaves the partition unchanged.
        GroupId group = (await BillingAsync(broker.Monitor)).Group.Id;
        OffsetChange stored = new(OffsetChangeKind.Reset, group, [new StoredOffset(first, new Offset(30))]);
        await broker.Metadata.ProposeAsync(new AlterOffsetsCommand([stored]), default);
        await SampleAsync(broker, 1);
        orders = Assert.Single((await BillingAsync(broker.Monitor)).Topics);
        Assert.Equal((7, 1.5f), (orders.Lag, orders.Trend.Rates.Acknowledged));
    }

    [Theory]
    [InlineData(1000, MonitoringHistory.Steps, MonitoringHistory.Steps)]
    [InlineData(100, 90, 100)]
    [Trait("Speed", "Slow")]
    public async Task History_is_limited_by_age_and_by_size(int maxPoints, int minSamples, int maxSamples)
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition orders, _) = await StartAsync(broker);
        MonitoringHistory history = new(UnixMillis.None, maxPoints);
        for (int step = 1; step <= 400; step++)
        {
            await broker.PublishAsync(orders, Messages(1));
            history.Record(await broker.Monitor.CollectAsync(ReportScope.Sample, default), new UnixMillis(step), MonitoringHistory.Step);
        }

        HistorySample[] samples = history.OfTopic(orders.Topic, static _ => true);
        Assert.InRange(samples.Length, minSamples, maxSamples);
        Assert.All(samples, static sample => Assert.Equal(sample.Time.Value, sample.Lag));
        Assert.Equal(MonitoringHistory.Steps, history.OfCluster().Length);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Consumer_names_are_bounded_and_expire()
    {
        await using TestBroker broker = TestBroker.Open();
        await StartAsync(broker);
        GroupId group = (await BillingAsync(broker.Monitor)).Group.Id;
        for (int i = 0; i < ActivityRegistry.MaxConsumers + 100; i++)
        {
            broker.Leader.Deliveries.Activity.BeginPoll(group, $"worker-{i}").Dispose();
        }

        Assert.Equal(ActivityRegistry.MaxConsumers, (await BillingAsync(broker.Monitor)).Consumers.Count);
        broker.Time.Advance(MonitoringHistory.Window);
        await SampleAsync(broker, 1);
        Assert.Empty((await BillingAsync(broker.Monitor)).Consumers);
    }

    [Fact]
    public async Task Any_node_reports_a_consumer_of_other_nodes_before_and_after_a_failover()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        await cluster["n1"].PublishAsync(Messages(4));
        Worker worker = new(cluster["n2"].Broker.Api.Groups, "billing", "orders", "worker-1");
        await worker.AckAsync((await worker.PollAsync(max: 3, LongLease))[0]);
        IMonitoringRequests monitor = cluster["n3"].Broker.Api.Monitoring;

        await Eventually.TrueAsync(
            async () =>
                (await BillingAsync(monitor)).Consumers is [{ Name: "worker-1", InFlight: 2, SinceLastPoll: not null, AckRate: > 0 }],
            "the poll on n2 and the leases on n1 are merged"
        );

        await cluster["n1"].CrashAsync();
        await cluster.FenceAsync("n1");
        await Eventually.TrueAsync(
            async () => (await BillingAsync(monitor)).Topics is [{ Lag: 3, InFlight: 0, UnavailablePartitions: 0 }],
            "the new leader reports the lag"
        );
    }

    private static async Task<(TopicPartition Orders, Worker Worker)> StartAsync(TestBroker broker)
    {
        TopicPartition orders = await broker.CreateAsync("orders");
        Worker worker = new(broker.Groups, "billing", "orders");
        await worker.PollAsync();
        await broker.Monitor.SampleAsync(default);
        return (orders, worker);
    }

    private static async Task SampleAsync(TestBroker broker, int samples)
    {
        for (int i = 0; i < samples; i++)
        {
            broker.Time.Advance(MonitoringHistory.Step);
            await broker.Monitor.SampleAsync(default);
        }
    }

    private static async Task<GroupStatistics> BillingAsync(IMonitoringRequests monitor) =>
        Assert.Single((await monitor.MeasureAsync(null, default)).Groups);

    private static SharedBuffer Messages(int count) => Batches.Of([.. Enumerable.Repeat("job", count)]);
}
