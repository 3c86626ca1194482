using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Monitoring;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Purging;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Tests.Backups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using GoQueue.Partitions.Jobs;
using GoQueue.Storage.Directories;
using GoQueue.Testing;
using static GoQueue.Broker.Tests.Fixtures.JobHistoryCalls;

namespace GoQueue.Broker.Tests.Jobs;

/// <summary>Ids, outcomes, results and unique jobs in a topic with a job history of one minute.</summary>
public sealed class JobHistoryTests
{
    [Fact]
    public async Task An_id_lasts_while_its_job_is_pending_and_for_the_history_afterwards()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await CreateAsync(broker);
        await EnqueueAsync(broker, "a", delay: 3 * Minute);
        (await broker.Partitions.DeleteMessagesAsync(partition, Offset.None, default)).Require();
        await PassAsync(broker, partition, minutes: 2);
        Assert.Equal("Delayed 0", await DescribeAsync(broker, "a"));

        await PassAsync(broker, partition, minutes: 3);
        await SettleNextAsync(broker, Settlement.Return, "first try");
        await SettleNextAsync(broker, Settlement.Acknowledge, "42");
        Assert.Equal("Finished 2 first try 42", await DescribeAsync(broker, "a"));
        Job listed = Assert.Single(await broker.Api.ListJobsAsync(JobState.Finished));
        Assert.Equal(("42", UnixMillis.From(broker.Time)), (listed.Result, listed.EndedAt));

        await PassAsync(broker, partition, minutes: 1);
        Assert.Equal("Unknown 0", await DescribeAsync(broker, "a"));
        Assert.Equal(JobState.Settled, (await broker.Api.ActAsync(JobAction.None, listed.Offset.Value)).Job.State);
        Assert.Empty(await broker.Api.ListJobsAsync(JobState.Finished));

        (await broker.Partitions.DeleteMessagesAsync(partition, Offset.None, default)).Require();
        await PassAsync(broker, partition, minutes: 2);
        Assert.Equal(0, (await broker.LoopOf(partition).InspectAsync(static state => state.Jobs.Entries.UnsealedBytes)).Value);
    }

    [Fact]
    public async Task A_job_that_never_ran_is_skipped_with_its_cause()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await CreateAsync(broker, DeclaredGroups.OfOrders with { Filter = "key != 'filtered'" });
        await EnqueueAsync(broker, "deleted");
        (await broker.Partitions.DeleteMessagesAsync(partition, Offset.None, default)).Require();
        await EnqueueAsync(broker, "expired", RecordHeader.OfText(RecordTtl.HeaderName, "1"));
        await EnqueueAsync(broker, "filtered");
        broker.Time.Advance(TimeSpan.FromMilliseconds(2));
        await CheckAsync();

        await EnqueueAsync(broker, "done");
        await SettleNextAsync(broker, Settlement.Acknowledge);
        await CheckAsync();

        await EnqueueAsync(broker, "purged");
        await EnqueueAsync(broker, "later", delay: Minute);
        (await broker.Purges.PurgeAsync(new PurgeRequest("orders", "billing", IsDryRun: false), default)).Require();
        Assert.Equal($"Skipped 0 {JobEnd.Purged}", await DescribeAsync(broker, "purged"));
        Assert.Equal($"Skipped 0 {JobEnd.Purged}", await DescribeAsync(broker, "later"));
        Assert.Equal("done", await broker.Api.JobValuesAsync(JobState.Finished));

        async Task CheckAsync()
        {
            Assert.Equal($"Skipped 0 {JobEnd.Deleted}", await DescribeAsync(broker, "deleted"));
            Assert.Equal($"Skipped 0 {JobEnd.Expired}", await DescribeAsync(broker, "expired"));
            Assert.StartsWith("Skipped 0 the group's filter", await DescribeAsync(broker, "filtered"), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_retrying_job_that_has_expired_is_not_counted()
    {
        await using TestBroker broker = TestBroker.Open();
        await CreateAsync(broker);
        await EnqueueAsync(broker, "expired", RecordHeader.OfText(RecordTtl.HeaderName, "60000"));
        await SettleNextAsync(broker, Settlement.Return);
        broker.Time.Advance(Minute);
        await EnqueueAsync(broker, "waiting");

        Assert.Equal(new JobCounts(1, 0, 0, 0, 0, 0), await broker.Api.CountJobsAsync());
    }

    [Fact]
    public async Task An_id_follows_a_redrive_and_an_offset_reset_clears_only_the_replayed_outcomes()
    {
        await using TestBroker broker = TestBroker.Open();
        await CreateAsync(broker);
        await EnqueueAsync(broker, "a", UniqueJob.ToHeader("1", "a"));
        await SettleNextAsync(broker, Settlement.Reject, "bad");
        await BecomesAsync(broker, "a", "Dead 1 bad");
        await broker.RunRedriveAsync("orders.dlq", new RedriveChoice());
        await SettleNextAsync(broker, Settlement.Acknowledge, "fixed");
        StoredMessage second = await EnqueueAsync(broker, "b");
        await SettleNextAsync(broker, Settlement.Acknowledge, "old");

        (
            await broker.Groups.ResetOffsetsAsync(new("billing", "orders", new ResetTarget.ToOffset(second.Offset), false), default)
        ).Require();
        Assert.Equal("Waiting 0", await DescribeAsync(broker, "b"));
        await SettleNextAsync(broker, Settlement.Acknowledge, "new");

        Assert.Equal(("Finished 1 fixed", "Finished 1 new"), (await DescribeAsync(broker, "a"), await DescribeAsync(broker, "b")));
        Assert.Equal(["new", "fixed"], (await broker.Api.ListJobsAsync(JobState.Finished)).Select(static job => job.Result));
    }

    [Theory]
    [InlineData(true, "Finished 1 42", "Waiting 0")]
    [InlineData(false, "Waiting 0", "Unknown 0")]
    public async Task A_result_and_the_next_job_take_effect_with_their_transaction(bool commits, string first, string next)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await CreateAsync(broker);
        await EnqueueAsync(broker, "first");
        TransactionImage begun = (
            await broker.Transactions.BeginAsync(new BeginRequest("writer", 10 * Minute, string.Empty), default)
        ).Require();
        ProducerIdentity producer = new(begun.ProducerId, begun.Epoch);
        await SettleNextAsync(broker, Settlement.Acknowledge, "42", producer);
        RecordHeader unique = UniqueJob.ToHeader("1", "next");
        Assert.Equal(
            ErrorCode.InvalidArgument,
            (await broker.PublishAsync(partition, BatchOf(broker, "next", unique, producer))).Error.Code
        );
        Assert.True((await broker.PublishAsync(partition, BatchOf(broker, "next", null, producer))).IsOk);
        Assert.Equal(ErrorCode.ConcurrentTransactions, (await broker.PublishAsync(partition, BatchOf(broker, "next", unique))).Error.Code);

        (await broker.Transactions.EndAsync(new TransactionReference("writer", producer), commits, default)).Require();

        await BecomesAsync(broker, "first", first);
        await BecomesAsync(broker, "next", next);
        Assert.Equal(commits, await IsDuplicateAsync(broker, "next", "1"));
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(0, 0)]
    [InlineData(600_000, 0)]
    [InlineData(600_000, 1)]
    public async Task A_unique_id_is_a_duplicate_exactly_while_its_job_is_pending(long window, int delaySeconds)
    {
        await using TestBroker broker = TestBroker.Open();
        await CreateAsync(broker, window: window);
        TimeSpan? delay = delaySeconds > 0 ? TimeSpan.FromSeconds(delaySeconds) : null;
        bool[] concurrent = await Task.WhenAll(Enumerable.Range(0, 20).Select(i => IsDuplicateAsync(broker, "a", $"{i}", delay)));
        int winner = Assert.Single(concurrent.Index(), static one => !one.Item).Index;
        JobCounts counts = await broker.Api.CountJobsAsync();
        Assert.Equal(1, counts.Waiting + counts.Delayed);
        await SettleNextAsync(broker, Settlement.Return);
        Assert.True(await IsDuplicateAsync(broker, "a", "during a retry", delay));

        await SettleNextAsync(broker, Settlement.Acknowledge);
        Assert.True(await IsDuplicateAsync(broker, "a", $"{winner}", delay));
        Assert.False(await IsDuplicateAsync(broker, "a", "after the end", delay));

        Assert.Equal((JobState.Cancelled, true), (await broker.Api.ActAsync(JobAction.Cancel, "a")).Outcome());
        Assert.Single(await broker.Api.ListJobsAsync(JobState.Cancelled));
        Assert.False(await IsDuplicateAsync(broker, "a", "after a cancellation", delay));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_origin_tells_the_jobs_of_one_id_apart(bool isDelayed)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await CreateAsync(broker);
        TimeSpan? delay = isDelayed ? TimeSpan.FromMilliseconds(100) : null;
        StoredMessage first = await EnqueueAsync(broker, "a", UniqueJob.ToHeader("1", "a"), delay);
        await SettleNextAsync(broker, Settlement.Reject, "bad");
        await BecomesAsync(broker, "a", "Dead 1 bad");
        StoredMessage second = await EnqueueAsync(broker, "a", UniqueJob.ToHeader("2", "a"));
        Assert.Equal("Dead 1 bad", await ActAsync(JobAction.Cancel, first));

        await broker.RunRedriveAsync("orders.dlq", new RedriveChoice());
        Assert.Equal("Waiting 0", await ActAsync(JobAction.None, second));
        await SettleNextAsync(broker, Settlement.Acknowledge, "second");
        await SettleNextAsync(broker, Settlement.Acknowledge, "first");

        Assert.Equal("Finished 1 first", await ActAsync(JobAction.None, first));
        Assert.Equal("Finished 1 second", await ActAsync(JobAction.None, second));

        async Task<string> ActAsync(JobAction action, StoredMessage job) =>
            Describe(await broker.TryActAsync(JobCalls.WithId(action, "a") with { Origin = (partition.Partition, job.Offset) }));
    }

    [Fact]
    public async Task Added_partitions_keep_ids_unique_and_lists_newest_first()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await CreateAsync(broker);
        string[] ids = [.. Enumerable.Range(0, 8).Select(static i => $"job{i}")];
        Assert.DoesNotContain(true, await EnqueueAllAsync("1"));
        (await broker.Topics.AddPartitionsAsync("orders", 3, null, default)).Require();
        await PassAsync(broker, partition, minutes: 2);
        Assert.DoesNotContain(false, await EnqueueAllAsync("2"));

        List<string> order = [];
        for (int i = 0; i < 2 * ids.Length; i++)
        {
            Assert.DoesNotContain(true, i == ids.Length ? await EnqueueAllAsync("3") : []);
            broker.Time.Advance(TimeSpan.FromMilliseconds(1));
            order.Insert(0, await SettleNextAsync(broker, Settlement.Acknowledge, $"{i}"));
            Assert.Equal($"Finished 1 {i}", await DescribeAsync(broker, order[0]));
        }

        Assert.Equal(string.Join(' ', order), await broker.Api.JobValuesAsync(JobState.Finished));

        async Task<bool[]> EnqueueAllAsync(string token)
        {
            Task<bool[]> all = Task.WhenAll(ids.Select(id => IsDuplicateAsync(broker, id, token)));
            await broker.WhileTimePassesAsync(() => all);
            return await all;
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_unique_schedule_skips_runs_and_shows_its_last_outcome()
    {
        await using TestBroker broker = TestBroker.Open();
        await CreateAsync(broker);
        TopicImage topic = broker.Topics.Describe("orders").Value;
        using SharedBuffer run = BatchOf(broker, string.Empty, UniqueJob.ScheduleHeader);
        (await broker.Schedules.CreateAsync(topic, "pulse", new() { EveryMillis = 1000 }, null, run.Span.ToArray(), default)).Require();
        Assert.Null(await RunThreeTimesAsync());
        Assert.Equal(
            ErrorCode.PreconditionFailed,
            (await broker.Schedules.ControlAsync(topic, "pulse", ScheduleAction.Run, null, default)).Error.Code
        );

        await SettleNextAsync(broker, Settlement.Acknowledge);
        Assert.Equal("finished", await RunThreeTimesAsync());

        (await broker.Schedules.ControlAsync(topic, "pulse", ScheduleAction.Pause, null, default)).Require();
        await SettleNextAsync(broker, Settlement.Reject, "bad");
        await Eventually.TrueAsync(async () => (await broker.Api.CountJobsAsync()).Dead == 1, "the run is dead");
        await broker.RunRedriveAsync("orders.dlq", new RedriveChoice());
        (await broker.Schedules.ControlAsync(topic, "pulse", ScheduleAction.Resume, null, default)).Require();
        Assert.Equal("dead", await RunThreeTimesAsync());

        async Task<string?> RunThreeTimesAsync()
        {
            long end = UnixMillis.From(broker.Time).Value + 3000;
            ScheduleDescription? schedule = null;
            await Eventually.TrueAsync(
                async () =>
                {
                    broker.Time.Advance(TimeSpan.FromMilliseconds(100));
                    schedule = (await broker.Schedules.GetAsync(topic, "pulse", default)).Require();
                    return schedule.NextRun.Value > end;
                },
                "three runs are due"
            );
            Assert.Equal(new JobCounts(1, 0, 0, 0, 0, 0), await broker.Api.CountJobsAsync());
            return schedule!.LastOutcome;
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_schedule_is_failing_while_its_last_run_is_retrying()
    {
        await using TestBroker broker = TestBroker.Open();
        await CreateAsync(broker);
        TopicImage topic = broker.Topics.Describe("orders").Value;
        using SharedBuffer run = BatchOf(broker, string.Empty, UniqueJob.ScheduleHeader);
        (
            await broker.Schedules.CreateAsync(topic, "pulse", new() { EveryMillis = 86_400_000 }, null, run.Span.ToArray(), default)
        ).Require();
        (await broker.Schedules.ControlAsync(topic, "pulse", ScheduleAction.Run, null, default)).Require();
        Worker worker = new(broker.Groups, "billing", "orders");

        Assert.Equal(("retrying", true, false), await SettleAsync(Settlement.Return));
        Assert.Equal(("finished", false, true), await SettleAsync(Settlement.Acknowledge));

        async Task<(string? Outcome, bool IsFailing, bool HasSucceeded)> SettleAsync(Settlement settlement)
        {
            await broker.WhileTimePassesAsync(async () =>
                await worker.SettleAsync(settlement, [await worker.NextAsync(TimeSpan.FromHours(1))])
            );
            await broker.Monitor.SampleAsync(default);
            ScheduleReport report = broker.Monitor.Latest!.Schedules[(topic.Id, "pulse")];
            return (
                (await broker.Schedules.GetAsync(topic, "pulse", default)).Require().LastOutcome,
                report.IsFailing,
                report.LastSuccess > 0
            );
        }
    }

    /// <summary>The other jobs fill the cursor's outcomes, and move the first entries to a file.</summary>
    [Theory]
    [InlineData("restart")]
    [InlineData("snapshot")]
    [InlineData("cut")]
    [Trait("Speed", "Slow")]
    public async Task Outcomes_survive_many_other_jobs_and_a_restore(string way)
    {
        (BackupSite site, VirtualDisk disk) = (new(), new());
        TestBackup? snapshot = null;
        await using (TestBroker source = site.Open(tier: null, disk))
        {
            TopicPartition partition = await CreateAsync(source);
            foreach (string id in (string[])["done", "dead", "cancelled"])
            {
                await EnqueueAsync(source, id);
            }

            await SettleNextAsync(source, Settlement.Acknowledge, "42");
            await SettleNextAsync(source, Settlement.Reject, "bad");
            await source.Api.ActAsync(JobAction.Cancel, "cancelled");
            await EnqueueAsync(source, "later", UniqueJob.ToHeader("1", "later"), 60 * Minute);
            await BecomesAsync(source, "dead", "Dead 1 bad");
            for (int batch = 0; batch < 10; batch++)
            {
                Offset first = (
                    await source.PublishAsync(
                        partition,
                        Batches.WithIds([.. Enumerable.Range(0, 1000).Select(i => $"{batch}-{i}={batch}-{i}")])
                    )
                ).BaseOffset;
                await source.Api.ActAsync(
                    JobCalls.At(JobAction.Cancel, 0) with
                    {
                        Positions = [.. Enumerable.Range(0, 500).Select(i => (partition.Partition, first + (2 * i)))],
                    }
                );
            }

            Assert.True((await source.LoopOf(partition).InspectAsync(static state => state.Jobs.Entries.SealCount)).Value > 0);
            snapshot = await TestBackup.CreateAsync(source.Api);
            (await source.Api.BackupJobs.RunAsync(new BackupJobRequest(BackupJobKind.Create, BackupSite.OneOff), default)).Require();
        }

        await using TestBroker broker = site.Open(tier: null, way == "restart" ? disk : new VirtualDisk());
        Assert.True(way != "snapshot" || (await snapshot.RestoreAsync(broker.Api, 1 << 20, int.MaxValue)).Require());
        Assert.True(way != "cut" || (await broker.Api.BackupJobs.RunAsync(new(BackupJobKind.Restore, BackupSite.OneOff), default)).IsOk);

        Assert.Equal("Finished 1 42", await DescribeAsync(broker, "done"));
        Assert.Equal("Dead 1 bad", await DescribeAsync(broker, "dead"));
        Assert.Equal("Cancelled 0", await DescribeAsync(broker, "cancelled"));
        Assert.Equal("Delayed 0", await DescribeAsync(broker, "later"));
        Assert.True(await IsDuplicateAsync(broker, "later", "2"));
        Assert.Equal(5001, (await broker.Api.ListJobsAsync(new JobSelection(JobState.Cancelled, 1000))).Count);
        Assert.Equal("Finished 1 after", await DescribeAsync(broker, await SettleNextAsync(broker, Settlement.Acknowledge, "after")));
        Assert.Equal("0-1 done", await broker.Api.JobValuesAsync(JobState.Finished));
    }

    /// <summary>A delivery exhausts the limit, and its acknowledgement frees it. Both change the state of the whole backlog.</summary>
    [Theory]
    [InlineData(JobState.Waiting)]
    [InlineData(JobState.Throttled)]
    public async Task A_selection_finishes_although_a_limit_changes_the_state_of_its_jobs(JobState state)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Concurrency = 1 });
        await broker.PublishAsync(partition, Batches.Of([.. Enumerable.Repeat("a", 10)]));
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> running = state == JobState.Throttled ? await broker.PollSoonAsync(worker) : [];
        JobResults first = await CancelAsync(new JobSelection(state, 2));

        await (running.Count > 0 ? worker.AckAsync(running) : (Task)broker.PollSoonAsync(worker));
        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromMilliseconds(10));
                return (await broker.Api.ListJobsAsync(state)).Count == 0;
            },
            "the backlog has left the state"
        );
        JobResults rest = await CancelAsync(new JobSelection(state, 100) { PageToken = first.NextToken });

        Assert.Equal((2, 7), (first.Results.Count, rest.Results.Count(static one => one.IsChanged)));

        async Task<JobResults> CancelAsync(JobSelection selection) =>
            (await broker.Api.Jobs.ApplyAsync(new("billing", "orders", JobAction.Cancel) { Selection = selection }, default)).Require();
    }
}
