using System.Text;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Jobs;

/// <summary>Snoozing, the attempt limit of a message, bursts, and the control of schedules.</summary>
public sealed class JobPolicyTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public async Task A_snooze_uses_no_attempt_and_keeps_the_key_also_across_a_restart()
    {
        VirtualDisk disk = new();
        await using (TestBroker before = TestBroker.Open(disk))
        {
            await before.PublishAsync(await before.CreateAsync("orders"), Batches.Keyed("x=x1", "x=x2"));
            await before.GroupAdmin.DeclareAsync(
                DeclaredGroups.OfOrders with
                {
                    MaxAttempts = 1,
                    DurableLeases = true,
                },
                order: GroupOrder.Key
            );
            Worker first = new(before.Groups, "billing", "orders");
            for (int i = 0; i < 3; i++)
            {
                Delivered job = (await first.PollAsync())[0];
                Assert.Equal(("x1", 1), (job.Value, job.Attempt));
                Assert.Equal([ErrorCode.None], await first.SettleAsync(Settlement.Snooze, [job], i < 2 ? TimeSpan.Zero : Hour));
            }
        }

        await using TestBroker broker = TestBroker.Open(disk);
        Worker worker = new(broker.Groups, "billing", "orders");
        Assert.Empty(await worker.PollAsync());
        broker.Time.Advance(Hour);
        Assert.Equal([("x1", 1), ("x2", 1)], (await worker.PollAsync()).Select(static job => (job.Value, job.Attempt)));
    }

    [Theory]
    [InlineData(GroupOrder.None)]
    [InlineData(GroupOrder.Key)]
    [Trait("Speed", "Slow")]
    public async Task A_message_replaces_the_attempt_limit_of_its_group(GroupOrder order)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders, order: order);
        await broker.PublishAsync(partition, WithLimits("1", null, "5"));
        Worker worker = new(broker.Groups, "billing", "orders");

        List<string> received = [];
        while (await worker.PollAsync() is [_, ..] jobs)
        {
            received.AddRange(jobs.Select(static job => job.Value));
            await worker.SettleAsync(Settlement.Return, jobs, TimeSpan.Zero);
        }

        Assert.Equal([("1", 1), ("none", 3), ("5", 5)], received.CountBy(static value => value).Select(static one => (one.Key, one.Value)));
    }

    [Fact]
    public async Task A_restored_durable_lease_keeps_the_attempt_limit_of_its_message()
    {
        VirtualDisk disk = new();
        IReadOnlyList<Delivered> jobs;
        await using (TestBroker before = TestBroker.Open(disk))
        {
            await before.PublishAsync(await before.CreateAsync("orders"), WithLimits("2", null));
            await before.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { MaxAttempts = 1, DurableLeases = true });
            jobs = await new Worker(before.Groups, "billing", "orders").PollAsync();
        }

        await using TestBroker broker = TestBroker.Open(disk);
        Worker worker = new(broker.Groups, "billing", "orders");
        await worker.SettleAsync(Settlement.Return, jobs, TimeSpan.Zero);
        Assert.Equal("2", await worker.PollValuesAsync());
    }

    [Theory]
    [InlineData("0")]
    [InlineData("1001")]
    [InlineData("-1")]
    [InlineData("3x")]
    [InlineData("")]
    [Trait("Speed", "Slow")]
    public async Task An_invalid_attempt_limit_is_rejected_with_and_without_a_delay(string limit)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        using SharedBuffer batch = WithLimits(limit);

        Assert.Equal(ErrorCode.InvalidArgument, (await broker.PublishAsync(partition, batch.Retain())).Error.Code);
        Assert.Equal(
            ErrorCode.InvalidArgument,
            (await broker.Delayed.ScheduleAsync(partition, [new DelayedMessage(UnixMillis.From(broker.Time), batch.Memory)])).Error.Code
        );
    }

    [Theory]
    [InlineData(0, false, 2)]
    [InlineData(10, false, 10)]
    [InlineData(10, true, 10)]
    [Trait("Speed", "Slow")]
    public async Task A_worker_that_polls_once_a_second_gets_the_whole_rate_only_with_a_burst(int burst, bool isPerKey, int expected)
    {
        DeliveryRate rate = new(600, 60_000) { Burst = burst };
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(
            isPerKey ? DeclaredGroups.OfOrders with { KeyRate = rate } : DeclaredGroups.OfOrders with { Rate = rate }
        );
        await broker.PublishAsync(partition, Batches.Keyed(Enumerable.Range(0, 100).Select(static i => $"x={i}")));
        Worker worker = new(broker.Groups, "billing", "orders");

        for (int second = 0; second < 4; second++)
        {
            IReadOnlyList<Delivered> jobs = await worker.PollAsync();
            Assert.Equal(expected, jobs.Count);
            await worker.AckAsync(jobs);
            broker.Time.Advance(TimeSpan.FromSeconds(1));
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_paused_schedule_runs_only_on_request_also_after_an_upsert_and_a_restart()
    {
        VirtualDisk disk = new();
        ScheduleRule hourly = new() { EveryMillis = 3_600_000 };
        UnixMillis ranAt;
        await using (TestBroker before = TestBroker.Open(disk))
        {
            await before.CreateAsync("orders");
            TopicImage created = before.Topics.Describe("orders").Value;
            using SharedBuffer first = Batches.Of("old");
            using SharedBuffer second = Batches.Of("new");
            (await before.Schedules.CreateAsync(created, "pulse", hourly, null, first.Span.ToArray(), default)).Require();
            Assert.True((await before.Schedules.ControlAsync(created, "pulse", ScheduleAction.Pause, null, default)).Require().IsPaused);
            ranAt = (await before.Schedules.ControlAsync(created, "pulse", ScheduleAction.Run, "r1", default)).Require().LastRun;
            (await before.Schedules.UpsertAsync(created, "pulse", hourly, null, second.Span.ToArray(), default)).Require();
            (await before.Schedules.ControlAsync(created, "pulse", ScheduleAction.Run, "r1", default)).Require();
            Assert.Equal(UnixMillis.From(before.Time), ranAt);
        }

        await using TestBroker broker = TestBroker.Open(disk);
        TopicImage topic = broker.Topics.Describe("orders").Value;
        Worker worker = new(broker.Groups, "billing", "orders");
        broker.Time.Advance(Hour * 3);
        Assert.Equal("old", Assert.Single(await broker.PollSoonAsync(worker)).Value);
        ScheduleDescription paused = (await broker.Schedules.GetAsync(topic, "pulse", default)).Require();
        Assert.Equal((true, UnixMillis.None, ranAt), (paused.IsPaused, paused.NextRun, paused.LastRun));
        Assert.Equal(0, (await broker.Delayed.ListAsync(topic, 10, default)).Require().Count);

        UnixMillis next = (await broker.Schedules.ControlAsync(topic, "pulse", ScheduleAction.Resume, null, default)).Require().NextRun;
        Assert.Equal(UnixMillis.From(broker.Time).Value + 3_600_000, next.Value);
        broker.Time.Advance(Hour);
        Assert.Equal("new", Assert.Single(await broker.PollSoonAsync(worker)).Value);
        Assert.InRange(
            (await broker.Schedules.GetAsync(topic, "pulse", default)).Require().LastRun.Value,
            next.Value,
            UnixMillis.From(broker.Time).Value
        );
    }

    [Fact]
    public async Task A_cluster_at_format_level_2_rejects_what_it_cannot_store_and_writes_nothing_new()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.Metadata.ProposeAsync(new FormClusterCommand("test") { Level = FormatLevel.Two }, default);
        TopicPartition partition = await broker.CreateAsync("orders");
        TopicImage topic = broker.Topics.Describe("orders").Value;
        await broker.PublishAsync(partition, Batches.Of("a"));
        using SharedBuffer limited = WithLimits("5");
        using SharedBuffer plain = Batches.Of("run");
        (
            await broker.Schedules.CreateAsync(
                topic,
                "pulse",
                new ScheduleRule { EveryMillis = 60_000 },
                null,
                plain.Span.ToArray(),
                default
            )
        ).Require();
        Worker worker = new(broker.Groups, "billing", "orders");
        Receipt?[] receipts = [(await worker.NextAsync(Hour)).Receipt];
        GroupSettings burst = DeclaredGroups.OfOrders with { Rate = new DeliveryRate(1, 1000) { Burst = 5 } };

        Error[] errors =
        [
            (await broker.PublishAsync(partition, limited.Retain())).Error,
            (await broker.Delayed.ScheduleAsync(partition, [new DelayedMessage(UnixMillis.From(broker.Time), limited.Memory)])).Error,
            (await broker.Groups.SettleAsync(new SettleRequest("billing", Settlement.Snooze, receipts, Hour), default)).Error,
            (await broker.Api.Jobs.ApplyAsync(new("billing", "orders", JobAction.Cancel) { MessageIds = ["a"] }, default)).Error,
            (await broker.Schedules.ControlAsync(topic, "pulse", ScheduleAction.Pause, null, default)).Error,
            (await broker.GroupAdmin.DeclareAsync(new DeclareGroupRequest("other", DeclareMode.CreateOrUpdate, _ => burst), default)).Error,
        ];
        Assert.All(errors, static error => Assert.Contains("older nodes", error.Detail, StringComparison.Ordinal));

        SettleRequest renewal = new("billing", Settlement.Extend, receipts, Hour) { Progress = "half" };
        Assert.Equal(ErrorCode.None, (await broker.Groups.SettleAsync(renewal, default)).Require()[0].Error.Code);
        await broker.Groups.SettleAsync(new SettleRequest("billing", Settlement.Return, receipts, Hour, "timeout"), default);
        broker.Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("run", Assert.Single(await broker.PollSoonAsync(worker)).Value);
        await broker.PublishAsync(partition, Batches.Of("dead"));
        await broker.WhileTimePassesAsync(async () =>
            Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Reject, await worker.PollAsync()))
        );
        await Eventually.TrueAsync(
            async () => (await broker.LoopOf(partition).InspectAsync(static state => state.Transactions.OpenCount)).Require() == 0,
            "the dead letter is committed"
        );
        Offset end = broker.LoopOf(partition).LogEnd;
        Result<bool> isNew = await broker
            .LoopOf(partition)
            .InspectAsync(state =>
                state.Cursors.All.Any(static one => one.Value.Failures.Any(static run => run.HasDetails))
                || state.Cursors.All.Any(one =>
                    Enumerable.Range(0, (int)end.Value).Any(offset => one.Value.Outcomes.Find(new Offset(offset)) is not null)
                )
                || state.Schedule.Recurring.Values.Any(static one => one.HasStatus)
            );
        Assert.False(isNew.Require());
        Assert.Equal(FormatLevel.Two, broker.Metadata.Image.Level);
    }

    /// <summary>Messages whose values are their attempt limits.</summary>
    private static SharedBuffer WithLimits(params string?[] limits)
    {
        using RecordBatchBuilder builder = new();
        foreach (string? limit in limits)
        {
            RecordHeader[] headers = limit is null ? [] : [RecordHeader.OfText(AttemptLimit.HeaderName, limit)];
            Assert.True(
                builder.TryAppend(Batches.Time, default, true, Encoding.UTF8.GetBytes(limit ?? "none"), false, headers, int.MaxValue)
            );
        }

        return builder.Build();
    }
}
