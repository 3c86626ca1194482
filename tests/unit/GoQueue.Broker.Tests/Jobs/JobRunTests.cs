using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;
using static GoQueue.Broker.Tests.Fixtures.JobHistoryCalls;

namespace GoQueue.Broker.Tests.Jobs;

/// <summary>Handles and lookups of jobs whose id is used again, or whose dead letter outlives the knowledge of their topic.</summary>
public sealed class JobRunTests
{
    private static readonly RedriveChoice Discard = new() { IsDiscard = true };

    [Theory]
    [InlineData(true, true, false)]
    [InlineData(true, false, true)]
    [InlineData(true, true, true)]
    [InlineData(false, true, false)]
    public async Task A_handle_stays_with_its_run_after_a_discard(bool isUnique, bool hasOrigin, bool hasRunId)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await CreateAsync(broker, window: 0);
        StoredMessage first = await KillAsync(broker, "a", isUnique ? "1" : null);
        await broker.RunRedriveAsync("orders.dlq", Discard);
        await EnqueueAsync(broker, "a", isUnique ? UniqueJob.ToHeader("2", "a") : null);
        JobActionRequest handle = JobCalls.WithId(JobAction.Cancel, "a") with
        {
            Origin = hasOrigin ? (partition.Partition, first.Offset) : null,
            RunId = hasRunId ? RunOf("1") : 0,
        };

        Assert.Equal((JobState.Failed, false), (await broker.TryActAsync(handle)).Outcome());
        await SettleNextAsync(broker, Settlement.Acknowledge, "second");

        JobResult own = await broker.TryActAsync(handle with { Action = JobAction.None });
        Assert.Equal(("Failed 1 bad", isUnique ? RunOf("1") : 0), (Describe(own), own.Job.RunId));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_handle_follows_its_redrive_to_an_added_partition(bool isUnique)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await CreateAsync(broker, window: 0);
        string[] ids = [.. Enumerable.Range(0, 6).Select(static i => $"job{i}")];
        Dictionary<string, Offset> origins = [];
        foreach (string id in ids)
        {
            origins[id] = (await KillAsync(broker, id, isUnique ? "1" : null)).Offset;
        }

        TopicImage topic = (await broker.Topics.AddPartitionsAsync("orders", 3, null, default)).Require();
        string moved = Array.Find(ids, id => topic.PartitionOf(System.Text.Encoding.UTF8.GetBytes(id)) != partition.Partition)!;
        await broker.RunRedriveAsync("orders.dlq", new RedriveChoice());
        JobActionRequest handle = JobCalls.WithId(JobAction.Cancel, moved) with { Origin = (partition.Partition, origins[moved]) };

        JobResult cancelled = await broker.TryActAsync(handle);
        Assert.Equal((JobState.Cancelled, true), cancelled.Outcome());
        Assert.NotEqual(partition, cancelled.Job.Partition);

        broker.Time.Advance(TimeSpan.FromSeconds(1));
        await broker.WhileTimePassesAsync(() => EnqueueAsync(broker, moved, isUnique ? UniqueJob.ToHeader("2", moved) : null));
        Assert.Equal((JobState.Cancelled, false), (await broker.TryActAsync(handle)).Outcome());
    }

    [Fact]
    public async Task A_node_with_stale_metadata_finds_a_job_in_an_added_partition()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(count: 2);
        await cluster.CreateAsync(new TopicSettings { JobHistoryMillis = 60_000 }, 1, "n1");
        BrokerApi leader = cluster["n1"].Broker.Api;
        await leader.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        ClusterNode stale = cluster["n2"];
        await stale.Broker.ReachedAsync(cluster.Metadata.Image.Version);
        stale.Metadata.Cut();
        (await leader.Topics.AddAssignedPartitionsAsync("orders", 2, [NodeList.Of(new NodeId("n1"))], default)).Require();
        TopicPartition added = cluster.Partition with { Partition = new PartitionIndex(1) };
        await Eventually.TrueAsync(() => cluster["n1"].Offsets(added).IsOk, "the added partition has a leader");
        Assert.Equal(default, (await leader.Partitions.PublishAsync(new PublishRequest(added, Batches.WithIds("a=job"), Acks.All))).Error);

        int reads = stale.Metadata.Reads;
        Task<JobResult> cancelling = stale.Broker.Api.ActAsync(JobAction.Cancel, "a");
        await Eventually.TrueAsync(() => stale.Metadata.Reads > reads || cancelling.IsCompleted, "the node starts to catch up");
        stale.Metadata.Heal();

        Assert.Equal((JobState.Cancelled, true), (await cancelling).Outcome());
    }

    [Fact]
    public async Task A_node_that_has_not_seen_the_job_history_start_cancels_no_other_run()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(count: 2);
        await cluster.CreateAsync(new TopicSettings { DeduplicationWindowMillis = 60_000 }, 1, "n1");
        BrokerApi leader = cluster["n1"].Broker.Api;
        await leader.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        ClusterNode stale = cluster["n2"];
        await stale.Broker.ReachedAsync(cluster.Metadata.Image.Version);
        stale.Metadata.Cut();
        (await leader.Topics.AlterAsync("orders", new TopicSettingsPatch { JobHistoryMillis = 60_000 }, null, default)).Require();
        await cluster["n1"].Broker.ReachedAsync(cluster.Metadata.Image.Version);
        JobActionRequest older = JobCalls.WithId(JobAction.Cancel, "a") with
        {
            Origin = (cluster.Partition.Partition, await RunAsync("1")),
        };
        Assert.Equal((JobState.Cancelled, true), Assert.Single((await leader.Jobs.ApplyAsync(older, default)).Require().Results).Outcome());
        await RunAsync("2");

        int reads = stale.Metadata.Reads;
        Task<Result<JobResults>> cancelling = stale.Broker.Api.Jobs.ApplyAsync(older, default).AsTask();
        await Eventually.TrueAsync(() => stale.Metadata.Reads > reads || cancelling.IsCompleted, "the node starts to catch up");
        stale.Metadata.Heal();

        Assert.Equal((JobState.Cancelled, false), Assert.Single((await cancelling).Require().Results).Outcome());

        async Task<Offset> RunAsync(string token)
        {
            using RecordBatchBuilder builder = new();
            builder.Reset();
            Assert.True(builder.TryAppend(Batches.Time, "a"u8, false, "a"u8, false, [UniqueJob.ToHeader(token, "a")], int.MaxValue, "a"u8));
            PublishReceipt receipt = await leader.Partitions.PublishAsync(new PublishRequest(cluster.Partition, builder.Build(), Acks.All));
            Assert.False(receipt.Find(0).IsDuplicate);
            return receipt.Find(0).Offset;
        }
    }

    [Fact]
    public async Task The_handle_of_an_expired_run_finds_no_later_run()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await CreateAsync(broker);
        StoredMessage first = await EnqueueAsync(broker, "a", UniqueJob.ToHeader("1", "a"));
        await SettleNextAsync(broker, Settlement.Acknowledge);
        await ForgetAsync(broker, partition);
        await EnqueueAsync(broker, "a", UniqueJob.ToHeader("2", "a"));

        JobActionRequest handle = JobCalls.WithId(JobAction.Cancel, "a") with { Origin = (partition.Partition, first.Offset) };

        Assert.Equal((JobState.Unknown, false), (await broker.TryActAsync(handle)).Outcome());
    }

    /// <summary>The first job is cancelled and the second one is redriven. More runs than a search examines follow them.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Old_runs_are_found_after_many_others()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await CreateAsync(broker, window: 0);
        StoredMessage first = await EnqueueAsync(broker, "a", UniqueJob.ToHeader("1", "a"));
        await SettleNextAsync(broker, Settlement.Acknowledge, "first");
        await EnqueueAsync(broker, "a", UniqueJob.ToHeader("2", "a"));
        Worker worker = new(broker.Groups, "billing", "orders");
        Delivered running = await worker.NextAsync(TimeSpan.FromHours(1));
        for (int i = 0; i < 1200; i++)
        {
            await EnqueueAsync(broker, "a");
        }

        for (int settled = 0; settled < 1200; )
        {
            IReadOnlyList<Delivered> some = await worker.PollAsync();
            await worker.AckAsync(some);
            settled += some.Count;
        }

        JobActionRequest lookup = JobCalls.WithId(JobAction.None, "a");
        Assert.Equal("Finished 1 first", Describe(await broker.TryActAsync(lookup with { RunId = RunOf("1") })));
        Assert.Equal("Finished 1 first", Describe(await broker.TryActAsync(lookup with { Origin = (partition.Partition, first.Offset) })));
        Assert.Equal("Running 1", await DescribeAsync(broker, "a"));
        Assert.True(await IsDuplicateAsync(broker, "a", "3"));
        await worker.AckAsync(running);
        Assert.False(await IsDuplicateAsync(broker, "a", "3"));
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(0, 600_000, false)]
    [InlineData(0, 1000, true)]
    [InlineData(0, 0, false)]
    [InlineData(60_000, 1000, false)]
    [InlineData(60_000, 1000, true)]
    public async Task The_lookup_of_a_dead_job_agrees_with_the_list(long history, long window, bool isForgotten)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new() { JobHistoryMillis = history, DeduplicationWindowMillis = window }
        );
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        StoredMessage job = await KillAsync(broker, "a", history > 0 ? "1" : null);
        await (isForgotten ? ForgetAsync(broker, partition) : Task.CompletedTask);
        Job listed = Assert.Single(await broker.Api.ListJobsAsync(JobState.Dead));
        JobActionRequest byId = JobCalls.WithId(JobAction.None, "a") with { DeadLetterTopic = "orders.dlq" };
        JobActionRequest byPosition = JobCalls.At(JobAction.None, job.Offset.Value) with { DeadLetterTopic = "orders.dlq" };

        Assert.Equal((1, "bad"), (listed.Attempts, listed.Error));
        foreach (JobActionRequest lookup in (JobActionRequest[])[byId, byId with { RunId = listed.RunId }, byPosition])
        {
            Assert.Equal(FactsOf(listed), FactsOf((await broker.TryActAsync(lookup)).Job));
        }

        Assert.Null((await broker.TryActAsync(byPosition with { DeadLetterTopic = null })).Job.DeadLetter);
        await broker.RunRedriveAsync("orders.dlq", Discard);
        Assert.NotEqual(JobState.Dead, (await broker.TryActAsync(byPosition)).Job.State);

        static object FactsOf(Job job) =>
            (job.Partition, job.Offset, job.State, job.Attempts, job.Error, job.DeadLetter, job.RunId, JobCalls.ValueOf(job));
    }

    private static long RunOf(string token) => UniqueJob.ParseRunId(UniqueJob.RunIdOf(token, "a"));

    private static async Task ForgetAsync(TestBroker broker, TopicPartition partition)
    {
        (await broker.Partitions.DeleteMessagesAsync(partition, Offset.None, default)).Require();
        await PassAsync(broker, partition, minutes: 4);
    }
}
