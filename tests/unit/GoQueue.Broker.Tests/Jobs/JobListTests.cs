using GoQueue.Broker.Groups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Jobs;

/// <summary>Counts and lists of a group's jobs.</summary>
public sealed class JobListTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public async Task A_topic_that_is_deleted_during_a_request_has_no_jobs()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of("a"));
        TopicPartition temporary = await broker.CreateAsync("brief");
        await broker.GroupAdmin.DeclareAsync(new() { Topics = ["brief", "orders"] });
        IReadOnlyList<TopicImage> topics = (await broker.Api.Jobs.FindTopicsAsync("billing", null, default)).Require();
        (await broker.Metadata.ProposeAsync(new DeleteTopicCommand(temporary.Topic), default)).Require();
        await Eventually.TrueAsync(
            async () => (await broker.PublishAsync(temporary, Batches.Of("b"))).Error.Code == ErrorCode.UnknownTopic,
            "the partition is closed"
        );

        Assert.Equal(JobCounts.Zero, (await broker.Api.Jobs.CountAsync("billing", topics[0], countsDead: true, default)).Require());
        Assert.Single((await broker.Api.Jobs.ListAsync("billing", topics, new JobSelection(JobState.Waiting, 10), default)).Require().Jobs);
    }

    [Fact]
    public async Task Each_job_is_counted_and_listed_in_exactly_one_state()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { KeyConcurrency = 1 });
        await broker.PublishAsync(partition, Batches.Keyed("x=running", "a=retrying", "b=snoozed", "c=dead", "d=done", "x=throttled"));
        Worker worker = new(broker.Groups, "billing", "orders");

        IReadOnlyList<Delivered> jobs = await worker.PollAsync(visibility: Hour);
        await worker.SettleAsync(Settlement.Return, [jobs[1]], Hour, "timeout");
        await worker.SettleAsync(Settlement.Snooze, [jobs[2]], Hour, "HTTP 429");
        await worker.SettleAsync(Settlement.Reject, [jobs[3]], reason: "no such address");
        await worker.AckAsync(jobs[4]);
        await broker.PublishAsync(partition, Batches.Keyed("e=w1", "f=w2", "g=w3"));
        await broker.DelayAsync(partition, "later", Hour * 2);
        await broker.DelayAsync(partition, "sooner", Hour);
        await Eventually.TrueAsync(async () => (await broker.Api.CountJobsAsync()).Dead == 1, "the dead letter is readable");

        Assert.Equal(new JobCounts(3, 1, 1, 3, 1, 1), await broker.Api.CountJobsAsync());
        Assert.Equal("w1 w2 w3", await broker.Api.JobValuesAsync(JobState.Waiting));
        Assert.Equal("running", await broker.Api.JobValuesAsync(JobState.Running));
        Assert.Equal("retrying", await broker.Api.JobValuesAsync(JobState.Retrying));
        Assert.Equal("snoozed sooner later", await broker.Api.JobValuesAsync(JobState.Delayed));
        Assert.Equal("throttled", await broker.Api.JobValuesAsync(JobState.Throttled));
        Job dead = Assert.Single(await broker.Api.ListJobsAsync(JobState.Dead));
        Assert.Equal((jobs[3].Offset, "no such address", 1, "dead"), (dead.Offset, dead.Error, dead.Attempts, JobCalls.ValueOf(dead)));

        await broker.RunRedriveAsync("orders.dlq");
        Assert.Empty(await broker.Api.ListJobsAsync(JobState.Dead));
    }

    [Fact]
    public async Task A_retrying_job_keeps_its_attempts_error_and_next_run_after_a_failover()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        BrokerApi api = cluster["n2"].Broker.Api;
        await cluster["n1"].PublishAsync(Batches.Of("a"));
        Worker worker = new(api.Groups, "billing", "orders");
        await worker.SettleAsync(Settlement.Return, await worker.PollAsync(wait: TimeSpan.FromSeconds(30)), TimeSpan.Zero, "first");
        await worker.SettleAsync(Settlement.Return, await worker.PollAsync(wait: TimeSpan.FromSeconds(30)), Hour, "second");
        Job before = Assert.Single(await api.ListJobsAsync(JobState.Retrying));

        await cluster["n1"].CrashAsync();
        await cluster.FenceAsync("n1");
        await Eventually.TrueAsync(
            async () => (await api.Jobs.CountAsync("billing", api.Topics.Describe("orders").Value, false, default)).IsOk,
            "a new leader responds"
        );

        Job after = Assert.Single(await api.ListJobsAsync(JobState.Retrying));
        Assert.Equal((2, 3, "second", before.NextRun), (after.Attempts, after.MaxAttempts, after.Error, after.NextRun));
    }

    [Fact]
    public async Task A_running_job_shows_its_consumer_its_duration_and_its_last_progress()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        await broker.PublishAsync(partition, Batches.Of("a", "b", "c"));
        Worker worker = new(broker.Groups, "billing", "orders");

        IReadOnlyList<Delivered> jobs = await worker.PollAsync(visibility: Hour);
        broker.Time.Advance(TimeSpan.FromSeconds(7));
        string progress = new('p', 300);
        await broker.Groups.SettleAsync(
            new SettleRequest("billing", Settlement.Extend, [jobs[1].Receipt], Hour) { Progress = progress },
            default
        );
        await worker.SettleAsync(Settlement.Extend, jobs, Hour);

        Assert.Equal(
            [("a", 7000, null), ("a", 7000, progress[..SettleRequest.MaxProgressLength]), ("a", 7000, null)],
            (await broker.Api.ListJobsAsync(JobState.Running)).Select(static job => (job.Run!.Consumer, job.Run.Millis, job.Run.Progress))
        );
    }

    [Fact]
    public async Task Pages_cover_all_partitions_and_filters_select_by_key_and_error()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders", partitions: 3);
        foreach (TopicPartition partition in broker.PartitionsOf("orders"))
        {
            await broker.PublishAsync(partition, Batches.Keyed("x=Timeout", "y=refused", "x=refused"));
        }

        Worker worker = new(broker.Groups, "billing", "orders");
        while (await worker.PollAsync() is [_, ..] jobs)
        {
            foreach (Delivered job in jobs)
            {
                await worker.SettleAsync(Settlement.Return, [job], Hour, job.Value);
            }
        }

        JobSelection all = new(JobState.Retrying, 2);
        Assert.Equal(9, (await broker.Api.ListJobsAsync(all)).DistinctBy(static job => (job.Partition, job.Offset)).Count());
        Assert.Equal(3, (await broker.Api.ListJobsAsync(all with { ErrorText = "TIMEOUT" })).Count);
        Assert.Equal(3, (await broker.Api.ListJobsAsync(all with { ErrorText = "refused", Key = "x" })).Count);
        TopicImage topic = broker.Topics.Describe("orders").Value;
        Assert.Null((await broker.Api.Jobs.ListAsync("billing", [topic], all with { MaxJobs = 9 }, default)).Require().NextToken);
        Assert.Equal(
            ErrorCode.InvalidArgument,
            (await broker.Api.Jobs.ListAsync("billing", [topic], all with { PageToken = "x" }, default)).Error.Code
        );
    }

    [Fact]
    public async Task Filtered_messages_are_no_jobs_and_an_exhausted_rate_throttles_the_others()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Filter = "key == 'x'", Rate = new DeliveryRate(1, 3_600_000) });
        await broker.PublishAsync(partition, Batches.Keyed("x=a", "y=other", "x=b"));
        Worker worker = new(broker.Groups, "billing", "orders");

        Assert.Equal("a b", await broker.Api.JobValuesAsync(JobState.Waiting));
        await worker.AckAsync(await worker.PollAsync());

        Assert.Equal(new JobCounts(0, 0, 0, 0, 1, 0), await broker.Api.CountJobsAsync());
        Assert.Equal(DeliveryLimit.Rate, Assert.Single(await broker.Api.ListJobsAsync(JobState.Throttled)).Limit);
        Assert.Empty(await broker.Api.ListJobsAsync(JobState.Waiting));
    }

    [Fact]
    public async Task Errors_are_bounded_and_survive_a_snapshot_of_the_partition()
    {
        VirtualDisk disk = new();
        await using (TestBroker before = TestBroker.Open(disk))
        {
            await before.PublishAsync(await before.CreateAsync("orders"), Batches.Of("a"));
            Worker worker = new(before.Groups, "billing", "orders");
            await worker.SettleAsync(Settlement.Return, await worker.PollAsync(), Hour, "e" + string.Concat(Enumerable.Repeat("😀", 3000)));
        }

        await using TestBroker broker = TestBroker.Open(disk);
        Assert.Equal(
            "e" + string.Concat(Enumerable.Repeat("😀", 499)),
            Assert.Single(await broker.Api.ListJobsAsync(JobState.Retrying)).Error
        );
    }
}
