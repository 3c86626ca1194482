using System.Text;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Testing;
using static GoQueue.Broker.Tests.Fixtures.JobHistoryCalls;

namespace GoQueue.Broker.Tests.Jobs;

/// <summary>The latest value of a unique id wins (Q23). The value of each run is also its token.</summary>
public sealed class ReplacedRunTests
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task A_run_that_has_not_started_is_replaced_and_leads_to_its_successor(bool firstIsDelayed, bool secondIsDelayed)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await CreateAsync(broker);
        StoredMessage first = await ReplaceAsync(broker, "1", firstIsDelayed);

        Assert.False((await ReplaceAsync(broker, "2", secondIsDelayed)).IsDuplicate);

        Assert.True((await ReplaceAsync(broker, "1", firstIsDelayed)).IsDuplicate);
        Assert.Equal(new JobCounts(secondIsDelayed ? 0 : 1, 0, 0, secondIsDelayed ? 1 : 0, 0, 0), await broker.Api.CountJobsAsync());
        JobActionRequest byId = JobCalls.WithId(JobAction.None, "a");
        foreach (
            JobActionRequest handle in new[]
            {
                byId with
                {
                    RunId = RunOf("1"),
                },
                byId with
                {
                    Origin = (partition.Partition, first.Offset),
                },
            }
        )
        {
            Job job = (await broker.TryActAsync(handle)).Job;
            Assert.Equal((JobState.Cancelled, RunOf("1"), RunOf("2")), (job.State, job.RunId, job.ReplacedBy));
        }

        broker.Time.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal("2", await SettleNextAsync(broker, Settlement.Acknowledge));
        Assert.Equal(JobCounts.Zero, await broker.Api.CountJobsAsync());
    }

    [Theory]
    [InlineData(Settlement.Acknowledge, GroupOrder.None, false)]
    [InlineData(Settlement.Return, GroupOrder.None, true)]
    [InlineData(Settlement.Return, GroupOrder.Key, false)]
    public async Task A_run_in_progress_is_followed_by_one_run_and_gets_no_further_attempt(Settlement end, GroupOrder order, bool isDelayed)
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders", new() { JobHistoryMillis = 60_000 });
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders, order: order);
        Worker worker = new(broker.Groups, "billing", "orders");
        await ReplaceAsync(broker, "1");
        Delivered running = Assert.Single(await worker.PollAsync());

        await ReplaceAsync(broker, "2");
        Assert.Empty(await worker.PollAsync());
        await ReplaceAsync(broker, "3", isDelayed);
        Assert.Empty(await worker.PollAsync());
        Assert.Equal(RunOf("3"), (await broker.Api.ActAsync(JobAction.None, "a")).Job.RunId);
        Assert.Equal([ErrorCode.None], await worker.SettleAsync(end, [running], end == Settlement.Return ? TimeSpan.Zero : null));

        Assert.DoesNotContain(await worker.PollAsync(), static one => one.Value != "3");
        broker.Time.Advance(TimeSpan.FromSeconds(40));
        Assert.Equal("3", await SettleNextAsync(broker, Settlement.Acknowledge));
        await Eventually.TrueAsync(async () => await broker.Api.CountJobsAsync() == JobCounts.Zero, "no run is left");
    }

    [Fact]
    public async Task One_batch_replaces_its_own_runs_but_not_for_an_observer()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await CreateAsync(broker);
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { IsObserver = true }, name: "audit");

        await broker.PublishAsync(partition, BatchOf(broker, [.. Enumerable.Range(1, 40).Select(static i => $"{i}")]));

        Assert.Equal("40", await new Worker(broker.Groups, "billing", "orders").PollValuesAsync());
        Assert.Equal("1", await new Worker(broker.Groups, "audit", "orders").PollValuesAsync());
        Assert.Equal(39, (await broker.Api.CountJobsAsync("audit")).Waiting);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_run_in_the_previous_owner_of_the_id_is_replaced_or_awaited(bool isRunning)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition parent = await CreateAsync(broker);
        Worker worker = new(broker.Groups, "billing", "orders");
        await ReplaceAsync(broker, "1");
        IReadOnlyList<Delivered> running = isRunning ? await worker.PollAsync() : [];
        TopicImage grown = (await broker.Topics.AddPartitionsAsync("orders", 8, null, default)).Require();
        Assert.NotEqual(parent.Partition, grown.PartitionOf("a"u8));

        await ReplaceAsync(broker, "2");

        if (isRunning)
        {
            Assert.Empty(await worker.PollAsync());
            await worker.AckAsync(running);
        }

        Assert.Equal("2", await SettleNextAsync(broker, Settlement.Acknowledge));
        Assert.Equal(JobCounts.Zero, await broker.Api.CountJobsAsync());
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_new_job_follows_a_cancelled_or_redriven_run(bool isRedriven, bool replaces)
    {
        await using TestBroker broker = TestBroker.Open();
        await CreateAsync(broker);
        Worker worker = new(broker.Groups, "billing", "orders");
        await (isRedriven ? KillAsync(broker, "a", "1") : EnqueueAsync(broker, "a", UniqueJob.ToHeader("1", "a")));
        await (isRedriven ? broker.RunRedriveAsync("orders.dlq", new RedriveChoice()) : Task.CompletedTask);
        Delivered old = Assert.Single(await broker.PollSoonAsync(worker));
        await (isRedriven ? Task.CompletedTask : broker.Api.ActAsync(JobAction.Cancel, "a"));

        Assert.False(replaces ? (await ReplaceAsync(broker, "2")).IsDuplicate : await IsDuplicateAsync(broker, "a", "2"));

        Assert.True(await IsDuplicateAsync(broker, "a", "3"));
        Assert.Empty(await worker.PollAsync());
        await worker.AckAsync(old);
        Assert.NotEqual(old.Offset, Assert.Single(await broker.PollSoonAsync(worker)).Offset);
    }

    [Fact]
    public async Task A_successor_keeps_the_place_of_the_replaced_run_and_is_delivered_once()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await CreateAsync(broker);
        Worker worker = new(broker.Groups, "billing", "orders");
        Assert.Empty(await worker.PollAsync());
        await broker.PublishAsync(partition, Batches.Of("x"));
        await ReplaceAsync(broker, "1");
        await broker.PublishAsync(partition, Batches.Of("y", "y", "y", "y"));
        await ReplaceAsync(broker, "2");
        await ReplaceAsync(broker, "3");
        await broker.PublishAsync(partition, Batches.Of("z"));

        string values = "";
        while (await worker.PollAsync(max: 1) is [var next])
        {
            values += next.Value;
        }

        Assert.Matches("^xy?3y{3,4}z$", values);
        Assert.Equal(7, values.Length);
    }

    [Fact]
    public async Task A_redriven_run_that_fails_again_does_not_hold_back_a_replacing_run()
    {
        await using TestBroker broker = TestBroker.Open();
        await CreateAsync(broker);
        Worker worker = new(broker.Groups, "billing", "orders");
        await KillAsync(broker, "a", "1");
        await broker.RunRedriveAsync("orders.dlq", new RedriveChoice());
        await worker.SettleAsync(Settlement.Return, await broker.PollSoonAsync(worker), 60 * Minute);

        await ReplaceAsync(broker, "2");

        Assert.Equal("2", Assert.Single(await worker.PollAsync()).Value);
    }

    private static long RunOf(string token) => UniqueJob.ParseRunId(UniqueJob.RunIdOf(token, "a"));

    private static SharedBuffer BatchOf(TestBroker broker, params string[] values)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset();
        foreach (string value in values)
        {
            RecordHeader unique = UniqueJob.ToHeader(value, "a");
            RecordHeader[] headers = [unique, UniqueJob.ToReplaceHeader(unique)];
            builder.TryAppend(
                UnixMillis.From(broker.Time),
                "a"u8,
                false,
                Encoding.UTF8.GetBytes(value),
                false,
                headers,
                int.MaxValue,
                "a"u8
            );
        }

        return builder.Build();
    }

    private static async Task<StoredMessage> ReplaceAsync(TestBroker broker, string value, bool isDelayed = false)
    {
        TopicImage topic = broker.Topics.Describe("orders").Value;
        TopicPartition partition = new(topic.Id, topic.PartitionOf("a"u8));
        using SharedBuffer batch = BatchOf(broker, value);
        DelayedMessage delayed = new(new(UnixMillis.From(broker.Time).Value + 3000), batch.Span.ToArray()) { Id = IdHash.Of("a"u8) };
        PublishReceipt receipt = isDelayed
            ? await broker.Delayed.ScheduleAsync(partition, [delayed])
            : await broker.PublishAsync(partition, batch.Retain());
        Assert.True(receipt.IsOk, receipt.Error.ToString());
        return receipt.Find(0);
    }
}
