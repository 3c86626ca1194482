using System.Globalization;
using GoQueue.Broker.Delivery.Actions;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Jobs;

/// <summary>Retrying, dead-lettering and cancelling single jobs, together with the other features of a queue.</summary>
public sealed class JobActionTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(JobAction.Cancel)]
    [InlineData(JobAction.DeadLetter)]
    public async Task An_action_that_a_reset_has_overtaken_changes_nothing(JobAction action)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.Of("a"));
        GroupImage group = await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        Worker worker = new(broker.Groups, "billing", "orders");
        await worker.AckAsync(await worker.PollAsync());
        JobControl overtaken = broker.Leader.Deliveries.Find(partition, group.Id)!.Jobs;
        (await broker.Groups.ResetOffsetsAsync(new("billing", "orders", new ResetTarget.Earliest(), IsDryRun: false), default)).Require();

        Error error = (await overtaken.ApplyAsync(new(action, JobState.Unknown, "billing", "by hand"), [Offset.Zero], [])).Error;

        Assert.Equal(ErrorCode.OffsetNotAvailable, error.Code);
        Assert.Equal("a", await worker.PollValuesAsync());
    }

    [Fact]
    public async Task The_cleanup_of_a_cancelled_running_job_does_not_undo_a_reset()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.Of("a"));
        GroupImage group = await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> running = await worker.PollAsync();
        await broker.Api.ActAsync(JobAction.Cancel, 0);
        await worker.AckAsync(running);
        JobControl overtaken = broker.Leader.Deliveries.Find(partition, group.Id)!.Jobs;
        (await broker.Groups.ResetOffsetsAsync(new("billing", "orders", new ResetTarget.Earliest(), IsDryRun: false), default)).Require();

        await overtaken.ResolveAsync();

        Assert.Equal(1, (await broker.Groups.PositionOfAsync()).Lag);
    }

    [Theory]
    [InlineData(PriorityLane.Normal)]
    [InlineData(PriorityLane.High)]
    public async Task Q19_a_cancelled_job_is_never_delivered_to_its_group_but_still_to_others(PriorityLane lane)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        await broker.PublishAsync(partition, Batches.Of(lane, "retrying", "released", "waiting", "kept"));
        Worker worker = new(broker.Groups, "billing", "orders");

        IReadOnlyList<Delivered> jobs = await worker.PollAsync(max: 2);
        await worker.SettleAsync(Settlement.Return, [jobs[0]], TimeSpan.FromSeconds(5));
        await worker.SettleAsync(Settlement.Extend, [jobs[1]], TimeSpan.Zero);
        for (int i = 0; i < 3; i++)
        {
            Assert.Equal((JobState.Cancelled, true), (await broker.Api.ActAsync(JobAction.Cancel, jobs[0].Offset.Value + i)).Outcome());
            Assert.Equal((JobState.Cancelled, false), (await broker.Api.ActAsync(JobAction.Cancel, jobs[0].Offset.Value + i)).Outcome());
        }

        broker.Time.Advance(TimeSpan.FromSeconds(6));
        Assert.Equal("kept", await worker.PollValuesAsync());
        Assert.Equal(1, (await broker.Groups.PositionOfAsync()).Lag);
        Assert.Equal(4, (await new Worker(broker.Groups, "audit", "orders").PollAsync()).Count);
    }

    [Theory]
    [InlineData(JobAction.Retry)]
    [InlineData(JobAction.DeadLetter)]
    [InlineData(JobAction.Cancel)]
    [Trait("Speed", "Slow")]
    public async Task An_action_on_a_finished_or_missing_job_changes_nothing(JobAction action)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        await broker.PublishAsync(partition, Batches.Of("a", "b", "c"));
        Worker worker = new(broker.Groups, "billing", "orders");

        IReadOnlyList<Delivered> jobs = await worker.PollAsync();
        await worker.AckAsync(jobs[0]);
        await worker.SettleAsync(Settlement.Reject, [jobs[1]]);
        await Eventually.TrueAsync(async () => await broker.Api.CountJobsAsync() is { Running: 1, Dead: 1 }, "the transaction has ended");
        Offset end = broker.LoopOf(partition).LogEnd;

        Assert.Equal((JobState.Finished, false), (await broker.Api.ActAsync(action, jobs[0].Offset.Value)).Outcome());
        Assert.Equal((JobState.Dead, false), (await broker.Api.ActAsync(action, jobs[1].Offset.Value)).Outcome());
        Assert.Equal((JobState.Unknown, false), (await broker.Api.ActAsync(action, end.Value - 1)).Outcome());
        Assert.Equal((JobState.Unknown, false), (await broker.Api.ActAsync(action, end.Value + 5)).Outcome());
        Assert.Equal(end, broker.LoopOf(partition).LogEnd);
    }

    [Theory]
    [InlineData(JobAction.Retry, false, "x1#2 x2#1")]
    [InlineData(JobAction.Retry, true, "x1#2 x2#1")]
    [InlineData(JobAction.DeadLetter, false, "x2#1")]
    [InlineData(JobAction.DeadLetter, true, "x2#1")]
    [InlineData(JobAction.Cancel, false, "x2#1")]
    [InlineData(JobAction.Cancel, true, "x2#1")]
    [Trait("Speed", "Slow")]
    public async Task A_backoff_that_blocks_a_key_ends_with_the_action(JobAction action, bool restarts, string expected)
    {
        VirtualDisk disk = new();
        TestBroker broker = TestBroker.Open(disk);
        try
        {
            await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Keyed("x=x1", "x=x2"));
            await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders, order: GroupOrder.Key);
            Worker worker = new(broker.Groups, "billing", "orders");
            await worker.SettleAsync(Settlement.Return, await worker.PollAsync(max: 1), Hour, "timeout");
            if (restarts)
            {
                await broker.DisposeAsync();
                broker = TestBroker.Open(disk);
                worker = new(broker.Groups, "billing", "orders");
            }
            else
            {
                Assert.Empty(await worker.PollAsync());
            }

            Assert.True((await broker.Api.ActAsync(action, 0)).IsChanged);

            Assert.Equal(expected, string.Join(' ', (await worker.PollAsync()).Select(static job => $"{job.Value}#{job.Attempt}")));
        }
        finally
        {
            await broker.DisposeAsync();
        }
    }

    [Theory]
    [InlineData(null)]
    [InlineData(Settlement.Acknowledge)]
    [InlineData(Settlement.Return)]
    [InlineData(Settlement.Reject)]
    [InlineData(Settlement.Snooze)]
    [InlineData(Settlement.Extend)]
    [InlineData(Settlement.Withdraw)]
    [Trait("Speed", "Slow")]
    public async Task A_cancelled_running_job_keeps_its_key_until_its_consumer_stops(Settlement? end)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { MaxAttempts = 1 }, order: GroupOrder.Key);
        await broker.PublishAsync(partition, Batches.Keyed("x=x1", "x=x2"));
        Worker worker = new(broker.Groups, "billing", "orders");

        Delivered running = Assert.Single(await worker.PollAsync(max: 1, Hour));
        JobResult result = await broker.Api.ActAsync(JobAction.Cancel, running.Offset.Value);
        Assert.Equal((JobState.Running, true, true), (result.Job.State, result.IsChanged, result.Job.Run!.IsCancelling));

        SettleOutcome renewal = (
            await broker.Groups.SettleAsync(new SettleRequest("billing", Settlement.Extend, [running.Receipt], Hour), default)
        ).Require()[0];
        Assert.Equal([running.Offset], renewal.Cancelled);
        Assert.Empty(await worker.PollAsync());

        if (end is { } settlement)
        {
            Assert.Equal([ErrorCode.None], await worker.SettleAsync(settlement, [running], TimeSpan.Zero));
        }
        else
        {
            broker.Time.Advance(Hour);
        }

        Assert.Equal("x2", Assert.Single(await broker.PollSoonAsync(worker)).Value);
        Assert.Equal(new JobCounts(0, 1, 0, 0, 0, 0), await broker.Api.CountJobsAsync());
    }

    [Fact]
    public async Task A_cancelled_running_job_keeps_its_permit_and_the_rest_of_its_receipt_is_settled_as_usual()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Concurrency = 2 });
        await broker.PublishAsync(partition, Batches.Of("a", "b", "c"));
        Worker worker = new(broker.Groups, "billing", "orders");

        IReadOnlyList<Delivered> jobs = await worker.PollAsync(visibility: Hour);
        await broker.Api.ActAsync(JobAction.Cancel, jobs[0].Offset.Value);
        Assert.Empty(await worker.PollAsync());

        await worker.SettleAsync(Settlement.Return, [jobs[0] with { Receipt = jobs[0].Receipt with { Count = 2 } }], Hour);

        Assert.Equal("c", Assert.Single(await broker.PollSoonAsync(worker)).Value);
        Assert.Equal("b", await broker.Api.JobValuesAsync(JobState.Retrying));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Speed", "Slow")]
    public async Task Actions_survive_a_failover(bool isDurable)
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        BrokerApi api = cluster["n2"].Broker.Api;
        await cluster["n1"].PublishAsync(Batches.Keyed("x=running", "y=retried", "z=cancelled", "x=next"));
        await api.GroupAdmin.DeclareAsync(
            DeclaredGroups.OfOrders with
            {
                DurableLeases = isDurable,
                VisibilityMillis = 600_000,
            },
            order: GroupOrder.Key
        );
        Worker worker = new(api.Groups, "billing", "orders");
        IReadOnlyList<Delivered> jobs = await worker.PollAsync(max: 2, wait: TimeSpan.FromSeconds(30));
        await worker.SettleAsync(Settlement.Return, [jobs[1]], Hour);
        await api.ActAsync(JobAction.Cancel, 0);
        await api.ActAsync(JobAction.Retry, 1);
        await api.ActAsync(JobAction.Cancel, 2);

        await cluster["n1"].CrashAsync();
        await cluster.FenceAsync("n1");
        await Eventually.TrueAsync(
            async () => (await api.Jobs.CountAsync("billing", api.Topics.Describe("orders").Value, false, default)).IsOk,
            "a new leader responds"
        );

        List<string> received = [];
        if (isDurable)
        {
            received.Add(Assert.Single(await worker.PollAsync(wait: TimeSpan.FromSeconds(30))).Value);
            SettleRequest renewal = new("billing", Settlement.Extend, [jobs[0].Receipt], Hour);
            Assert.Equal([jobs[0].Offset], (await api.Groups.SettleAsync(renewal, default)).Require()[0].Cancelled);
            await worker.SettleAsync(Settlement.Return, [jobs[0]], TimeSpan.Zero);
        }

        await Eventually.TrueAsync(
            async () =>
            {
                received.AddRange(await worker.ValuesAsync());
                return received.Count >= 2;
            },
            "the other jobs arrive"
        );
        Assert.Equal(["next", "retried"], received.Order(StringComparer.Ordinal));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_dead_lettered_job_has_its_last_error_and_is_dead_lettered_once()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        await broker.PublishAsync(partition, Batches.Of("a", "b", "c"));
        Worker worker = new(broker.Groups, "billing", "orders");

        IReadOnlyList<Delivered> jobs = await worker.PollAsync(max: 2, Hour);
        await worker.SettleAsync(Settlement.Return, [jobs[0]], TimeSpan.Zero, "timeout");

        Assert.Equal((JobState.Dead, true), (await broker.Api.ActAsync(JobAction.DeadLetter, jobs[0].Offset.Value)).Outcome());
        Assert.Equal((JobState.Dead, false), (await broker.Api.ActAsync(JobAction.DeadLetter, jobs[0].Offset.Value)).Outcome());
        Assert.Equal((JobState.Running, false), (await broker.Api.ActAsync(JobAction.DeadLetter, jobs[1].Offset.Value)).Outcome());

        Assert.Equal("c", await worker.PollValuesAsync());
        await Eventually.TrueAsync(async () => (await broker.Api.CountJobsAsync()).Dead > 0, "the dead letter is readable");
        Assert.Equal("dead-lettered on request; last error: timeout", Assert.Single(await broker.Api.ListJobsAsync(JobState.Dead)).Error);
    }

    [Fact]
    public async Task A_transaction_holds_its_jobs_and_cannot_settle_a_cancelled_one()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        await broker.PublishAsync(partition, Batches.Of("a", "b", "c"));
        Worker worker = new(broker.Groups, "billing", "orders");

        IReadOnlyList<Delivered> jobs = await worker.PollAsync(visibility: Hour);
        TransactionImage begun = (await broker.Transactions.BeginAsync(new BeginRequest("writer", null, string.Empty), default)).Require();
        ProducerIdentity producer = new(begun.ProducerId, begun.Epoch);
        await broker.Api.ActAsync(JobAction.Cancel, jobs[1].Offset.Value);

        SettleRequest ack = new("billing", Settlement.Acknowledge, [jobs[0].Receipt, jobs[1].Receipt]) { Transaction = producer };
        Assert.Equal(
            [ErrorCode.None, ErrorCode.LeaseExpired],
            (await broker.Groups.SettleAsync(ack, default)).Require().Select(static one => one.Error.Code)
        );
        JobResult held = await broker.TryActAsync(JobCalls.At(JobAction.Cancel, jobs[0].Offset.Value));
        Assert.Equal(((JobState.Running, false), ErrorCode.OffsetNotAvailable), (held.Outcome(), held.Error.Code));

        (await broker.Transactions.EndAsync(new TransactionReference("writer", producer), false, default)).Require();
        Assert.Equal("a", Assert.Single(await broker.PollSoonAsync(worker)).Value);
    }

    [Fact]
    public async Task A_dry_run_changes_nothing_and_a_selection_changes_only_what_matches()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        await broker.PublishAsync(partition, Batches.Of("a", "b", "c"));
        Worker worker = new(broker.Groups, "billing", "orders");

        foreach (Delivered job in await worker.PollAsync())
        {
            await worker.SettleAsync(Settlement.Return, [job], Hour, job.Value == "b" ? "refused" : "timeout");
        }

        JobActionRequest retry = new("billing", "orders", JobAction.Retry)
        {
            Selection = new JobSelection(JobState.Retrying, 100) { ErrorText = "timeout" },
        };
        Assert.Equal(2, (await broker.Api.ActAsync(retry with { IsDryRun = true })).Count(static result => result.IsChanged));
        Assert.Empty(await worker.PollAsync());

        Assert.Equal(2, (await broker.Api.ActAsync(retry)).Count(static result => result.IsChanged));
        Assert.DoesNotContain(await broker.Api.ActAsync(retry), static result => result.IsChanged);
        Assert.Equal("a c", await worker.PollValuesAsync());
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_delayed_message_is_cancelled_for_one_group_also_across_a_restart()
    {
        VirtualDisk disk = new();
        await using (TestBroker before = TestBroker.Open(disk))
        {
            TopicPartition partition = await before.CreateAsync("orders");
            await before.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
            await before.DelayAsync(partition, "a", Hour);
            long cancelled = await before.DelayAsync(partition, "b", Hour);
            await before.DelayAsync(partition, "c", Hour);
            Assert.Equal((JobState.Delayed, false), (await before.Api.ActAsync(JobAction.Retry, cancelled)).Outcome());
            Assert.Equal((JobState.Cancelled, true), (await before.Api.ActAsync(JobAction.Cancel, cancelled)).Outcome());
            Assert.Equal((JobState.Cancelled, false), (await before.Api.ActAsync(JobAction.Cancel, cancelled)).Outcome());
        }

        await using TestBroker broker = TestBroker.Open(disk);
        Assert.Equal(2, (await broker.Api.CountJobsAsync()).Delayed);
        Assert.Equal("a c", await broker.Api.JobValuesAsync(JobState.Delayed));
        broker.Time.Advance(Hour);

        Assert.Equal(
            ["a", "c"],
            (await broker.PollSoonAsync(new Worker(broker.Groups, "billing", "orders"))).Select(static job => job.Value)
        );
        Assert.Equal("a b c", await new Worker(broker.Groups, "audit", "orders").PollValuesAsync());
        Assert.Empty(Assert.Single(broker.LoopOf(broker.PartitionsOf("orders")[0]).PurgingCursors).Value.Purge!.Skipped);
    }

    [Fact]
    public async Task A_message_id_finds_its_job_after_a_delay_and_after_partitions_were_added()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        await broker.PublishAsync(partition, Batches.WithIds("one=a", "two=b"));
        Worker worker = new(broker.Groups, "billing", "orders");

        await broker.DelayAsync(partition, "c", TimeSpan.FromSeconds(1), "three");
        Assert.True((await broker.Api.ActAsync(JobAction.None, "three")).Job.IsScheduled);
        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromMilliseconds(100));
                return (await broker.Api.CountJobsAsync()).Waiting == 3;
            },
            "the message is due"
        );
        await broker.WhileTimePassesAsync(async () => (await broker.Topics.AddPartitionsAsync("orders", 3, null, default)).Require());

        Assert.Equal((JobState.Cancelled, true), (await broker.Api.ActAsync(JobAction.Cancel, "one")).Outcome());
        Assert.Equal((JobState.Cancelled, true), (await broker.Api.ActAsync(JobAction.Cancel, "three")).Outcome());
        Assert.Equal((JobState.Unknown, false), (await broker.Api.ActAsync(JobAction.Cancel, "four")).Outcome());
        Assert.Equal("b", Assert.Single(await broker.PollSoonAsync(worker)).Value);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_cancelled_job_uses_no_token_of_its_key()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { KeyRate = new DeliveryRate(1, 3_600_000) });
        await broker.PublishAsync(partition, Batches.Keyed("x=a", "x=b", "x=c"));
        Worker worker = new(broker.Groups, "billing", "orders");

        Delivered first = Assert.Single(await worker.PollAsync());
        await worker.AckAsync(first);
        await broker.Api.ActAsync(JobAction.Cancel, first.Offset.Value + 1);
        Assert.Equal(new JobCounts(0, 0, 0, 0, 1, 0), await broker.Api.CountJobsAsync());

        broker.Time.Advance(Hour);
        Assert.Equal("c", await worker.PollValuesAsync());
    }

    [Fact]
    public async Task Retention_dead_letters_a_snoozed_job_but_not_a_cancelled_one()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new TopicSettingsPatch { RetentionMillis = 1000, SegmentMillis = 1000 }
        );
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        await broker.PublishAsync(partition, Batches.Of("snoozed", "cancelled"));
        Worker worker = new(broker.Groups, "billing", "orders");

        await broker.CreateAsync("orders.dlq");
        IReadOnlyList<Delivered> jobs = await worker.PollAsync();
        await worker.SettleAsync(Settlement.Snooze, [jobs[0]], Hour * 100);
        await worker.SettleAsync(Settlement.Return, [jobs[1]], Hour * 100);
        await broker.Api.ActAsync(JobAction.Cancel, jobs[1].Offset.Value);

        await Eventually.TrueAsync(
            async () =>
            {
                await broker.CleanAsync("orders");
                return broker.LoopOf(partition).LogStart > jobs[1].Offset;
            },
            "retention deletes both"
        );
        await Eventually.TrueAsync(async () => (await broker.Api.JobValuesAsync(JobState.Dead)).Length > 0, "the dead letter is committed");
        Assert.Equal("snoozed", await broker.Api.JobValuesAsync(JobState.Dead));
    }

    [Theory]
    [InlineData(GroupOrder.None)]
    [InlineData(GroupOrder.Key)]
    [Trait("Speed", "Slow")]
    public async Task Actions_that_race_with_consumers_end_each_job_exactly_once(GroupOrder order)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders, order: order);
        await broker.PublishAsync(partition, Batches.Keyed(Enumerable.Range(0, 60).Select(static i => $"{i % 7}={i}")));
        Worker worker = new(broker.Groups, "billing", "orders");
        long first = (await broker.Api.ListJobsAsync(JobState.Waiting))[0].Offset.Value;

        List<string> acknowledged = [];
        List<string> deadLettered = [];
        await broker.WhileTimePassesAsync(() => Task.WhenAll(Task.Run(ConsumeAsync), Task.Run(ActAsync)));

        Assert.Equal(
            Enumerable.Range(0, 60),
            acknowledged.Concat(deadLettered).Select(static value => int.Parse(value, CultureInfo.InvariantCulture)).Order()
        );

        async Task ConsumeAsync()
        {
            while (
                (await broker.Groups.DescribeAsync("billing", "orders", default)).Require() is not [{ Lag: 0, Error.Code: ErrorCode.None }]
            )
            {
                IReadOnlyList<Delivered> jobs = await worker.PollAsync(max: 2, Hour * 10);
                Assert.DoesNotContain(jobs.Count == 0 ? [] : await worker.AckAsync(jobs), static code => code != ErrorCode.None);
                acknowledged.AddRange(jobs.Select(static job => job.Value));
            }
        }

        async Task ActAsync()
        {
            for (int i = 0; i < 60; i += 2)
            {
                JobActionRequest request = new("billing", "orders", JobAction.DeadLetter)
                {
                    Positions = [(partition.Partition, new Offset(first + i))],
                };
                if ((await broker.Api.Jobs.ApplyAsync(request, default)).Require().Results[0].IsChanged)
                {
                    deadLettered.Add($"{i}");
                }
            }
        }
    }

    [Fact]
    public async Task Requests_that_cannot_apply_are_rejected()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { DeadLetter = false });
        await broker.PublishAsync(partition, Batches.Of("a", "b", "c"));

        await broker.CreateAsync("other");
        JobActionRequest cancel = new("billing", "orders", JobAction.Cancel) { Positions = [(partition.Partition, new Offset(1))] };
        (JobActionRequest Request, ErrorCode Expected)[] cases =
        [
            (cancel with { Action = JobAction.DeadLetter }, ErrorCode.PreconditionFailed),
            (cancel with { Topic = "other" }, ErrorCode.PreconditionFailed),
            (cancel with { Group = "missing" }, ErrorCode.UnknownGroup),
            (cancel with { Positions = [] }, ErrorCode.InvalidArgument),
            (cancel with { MessageIds = ["a"] }, ErrorCode.InvalidArgument),
            (cancel with { Positions = [.. Enumerable.Repeat(cancel.Positions[0], 1001)] }, ErrorCode.InvalidArgument),
            (cancel with { Positions = [(new PartitionIndex(1), Offset.Zero)] }, ErrorCode.UnknownPartition),
            (cancel with { Positions = [], Selection = new JobSelection(JobState.Dead, 10) }, ErrorCode.InvalidArgument),
        ];

        foreach ((JobActionRequest request, ErrorCode expected) in cases)
        {
            Assert.Equal(expected, (await broker.Api.Jobs.ApplyAsync(request, default)).Error.Code);
        }
    }
}
