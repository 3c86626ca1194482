using System.Text;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Delivery.DeadLettering;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;
using static GoQueue.Broker.Tests.Fixtures.JobHistoryCalls;

namespace GoQueue.Broker.Tests.Jobs;

/// <summary>The rules by which a job queue differs from a topic with a shared group.</summary>
public sealed class JobQueueRuleTests
{
    private static readonly TopicSettingsPatch Queue = new() { KeepUnsettled = true, JobHistoryMillis = 60_000 };

    [Theory]
    [InlineData(DeadLetterCircuitBreaker.Threshold + 1, true)]
    [InlineData(1, false)]
    public async Task The_attempt_limit_holds_in_an_outage(int jobs, bool acceptsDeadLetters)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", Queue);
        TopicPartition dead = await broker.CreateAsync("orders.dlq");
        await (acceptsDeadLetters ? Task.CompletedTask : broker.FillAsync(dead));
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { MaxAttempts = 1 });
        await broker.PublishAsync(partition, Batches.Of([.. Enumerable.Repeat("a", jobs)]));
        Worker worker = new(broker.Groups, "billing", "orders");

        for (int left = jobs; left > 0; left -= 1000)
        {
            IReadOnlyList<Delivered> some = await worker.PollAsync(max: 1000);
            await broker.WhileTimePassesAsync(() => worker.SettleAsync(Settlement.Return, some));
        }

        broker.Time.Advance(2 * Minute);
        Assert.Empty(await worker.PollAsync());
        Assert.Equal(acceptsDeadLetters ? 0 : 1, (await broker.Api.CountJobsAsync()).Retrying);
    }

    [Fact]
    public async Task Retries_are_spread_but_never_early_and_the_last_lease_says_so()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders", Queue), Batches.Of([.. Enumerable.Repeat("a", 100)]));
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { RetryScheduleMillis = [10_000] });
        long now = UnixMillis.From(broker.Time).Value;
        using PollResult first = (await PollAsync(broker, "billing", "orders")).Require();

        await new Worker(broker.Groups, "billing", "orders").SettleAsync(Settlement.Return, Worker.Read(first));

        long[] waits =
        [
            .. (await broker.Api.ListJobsAsync(new JobSelection(JobState.Retrying, 100))).Select(job => job.NextRun.Value - now),
        ];
        Assert.All(waits, static wait => Assert.InRange(wait, 10_000, 12_000));
        Assert.InRange(waits.Max() - waits.Min(), 1000, 2000);
        broker.Time.Advance(Minute);
        using PollResult second = (await PollAsync(broker, "billing", "orders")).Require();
        Assert.Equal([false], first.Partitions[0].Leases.Select(static one => one.IsLastAttempt).Distinct());
        Assert.Equal([true], second.Partitions[0].Leases.Select(static one => one.IsLastAttempt).Distinct());
    }

    [Fact]
    public async Task The_group_of_another_queue_is_rejected_and_an_undeclared_group_is_warned()
    {
        await using TestBroker broker = TestBroker.Open();
        foreach (string name in (string[])["critical", "low"])
        {
            await broker.CreateAsync(name, Queue);
            await broker.GroupAdmin.DeclareAsync(GroupSettings.OfJobQueue([name]), name: name);
        }

        DeclareGroupRequest both = new("critical", DeclareMode.Alter, static _ => GroupSettings.OfJobQueue(["critical", "low"]));
        Assert.Equal(ErrorCode.InvalidArgument, (await broker.GroupAdmin.DeclareAsync(both, default)).Error.Code);
        Assert.Equal(ErrorCode.InvalidArgument, (await PollAsync(broker, "critical", "low")).Error.Code);
        Assert.Contains("Use the group low", (await PollAsync(broker, "workers", "low")).Require().Warning, StringComparison.Ordinal);
        Assert.Null((await PollAsync(broker, "low", "low")).Require().Warning);
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData("")]
    [InlineData("report")]
    public async Task Each_run_of_a_schedule_has_an_id(string given)
    {
        await using TestBroker broker = TestBroker.Open();
        await CreateAsync(broker);
        TopicImage topic = broker.Topics.Describe("orders").Value;
        ScheduleDescription? schedule = null;
        foreach (string id in (string[])["", given]) // an earlier release has stored the schedule without its id
        {
            using RecordBatchBuilder builder = new();
            builder.Reset();
            builder.TryAppend(UnixMillis.From(broker.Time), [], true, "bill"u8, false, [], int.MaxValue, Encoding.UTF8.GetBytes(id));
            ScheduleRule rule = new() { EveryMillis = 1000 };
            schedule = (
                await broker.Schedules.CreateAsync(topic, "nightly", rule, null, builder.BuildInPlace().ToArray(), default)
            ).Require();
        }

        foreach (long due in (long[])[schedule!.NextRun.Value, schedule.NextRun.Value + 1000])
        {
            await SettleNextAsync(broker, Settlement.Acknowledge, "done");
            Assert.Equal("Finished 1 done", await DescribeAsync(broker, given.Length > 0 ? given : $"nightly:{due}"));
        }
    }

    [Fact]
    public async Task A_unique_schedule_shares_its_id_with_enqueued_jobs()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders", Queue, partitions: 8);
        TopicImage topic = broker.Topics.Describe("orders").Value;
        using RecordBatchBuilder builder = new();
        builder.Reset();
        builder.TryAppend(UnixMillis.From(broker.Time), [], true, "bill"u8, false, [UniqueJob.ScheduleHeader], int.MaxValue, "a"u8);
        (
            await broker.Schedules.CreateAsync(
                topic,
                "nightly",
                new() { EveryMillis = 86_400_000 },
                null,
                builder.BuildInPlace().ToArray(),
                default
            )
        ).Require();

        await EnqueueAsync(broker, "a", UniqueJob.ToHeader("1", "a"));

        Result<ScheduleDescription> run = await broker.Schedules.ControlAsync(topic, "nightly", ScheduleAction.Run, null, default);
        Assert.Equal(ErrorCode.PreconditionFailed, run.Error.Code);
    }

    [Fact]
    public async Task Dead_jobs_of_several_partitions_are_listed_newest_first_and_by_type()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders.dlq", partitions: 3);
        await CreateAsync(broker);
        foreach (int i in Enumerable.Range(0, 7))
        {
            await EnqueueAsync(broker, $"{i}", RecordHeader.OfText("message-type", i % 2 == 0 ? "Even" : "Odd"));
            await SettleNextAsync(broker, Settlement.Reject, "bad");
            await AwaitDeadAsync(broker, i + 1);
        }

        JobSelection newest = new(JobState.Dead, 2) { IsNewestFirst = true };

        Assert.Equal("6543210", string.Concat((await broker.Api.ListJobsAsync(newest)).Select(JobCalls.ValueOf)));
        Assert.Equal("531", string.Concat((await broker.Api.ListJobsAsync(newest with { Type = "Odd" })).Select(JobCalls.ValueOf)));
    }

    private static ValueTask<Result<PollResult>> PollAsync(TestBroker broker, string group, string topic) =>
        broker.Groups.PollAsync(new(group, [topic], 100, 1 << 20, TimeSpan.Zero, null), default);
}
