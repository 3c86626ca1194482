using GoQueue.Broker.Groups;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Testing;
using static GoQueue.Broker.Tests.Fixtures.JobHistoryCalls;

namespace GoQueue.Broker.Tests.Jobs;

/// <summary>One run of a unique id at a time, and the groups that decide when a run has ended.</summary>
public sealed class UniqueRunTests
{
    [Fact]
    public async Task A_finished_delayed_run_keeps_its_message_while_a_cancelled_one_is_not_due()
    {
        await using TestBroker broker = TestBroker.Open();
        await CreateAsync(broker);
        await EnqueueAsync(broker, "cancelled", UniqueJob.ToHeader("1", "cancelled"), 60 * Minute);
        Assert.True((await broker.Api.ActAsync(JobAction.Cancel, "cancelled")).IsChanged);
        await EnqueueAsync(broker, "a", UniqueJob.ToHeader("2", "a"), TimeSpan.FromMilliseconds(100));

        await SettleNextAsync(broker, Settlement.Acknowledge);

        Assert.NotNull((await broker.Api.ActAsync(JobAction.None, "a")).Job.Message);
    }

    [Theory]
    [InlineData(GroupOrder.None)]
    [InlineData(GroupOrder.Key)]
    public async Task Redriven_and_due_runs_of_one_id_run_in_turn(GroupOrder order)
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders", new() { JobHistoryMillis = 60_000 });
        await DeclareAsync(broker, "billing", order: order);
        foreach (string token in (string[])["1", "2", "3"])
        {
            await KillAsync(broker, "a", token);
        }

        await EnqueueAsync(broker, "a", UniqueJob.ToHeader("4", "a"), Minute);
        await broker.RunRedriveAsync("orders.dlq", new RedriveChoice());
        broker.Time.Advance(Minute);
        await Eventually.TrueAsync(async () => await broker.Api.CountJobsAsync() is { Waiting: 4 }, "all runs are in the log");
        Worker worker = new(broker.Groups, "billing", "orders");

        foreach (string token in (string[])["1", "2", "3", "4"])
        {
            Delivered run = Assert.Single(await broker.PollSoonAsync(worker));
            Job oldest = (await broker.Api.ActAsync(JobAction.None, "a")).Job;
            Assert.Equal((JobState.Running, UniqueJob.RunIdOf(token, "a")), (oldest.State, UniqueJob.FormatRunId(oldest.RunId)));
            await EnqueueAsync(broker, $"other{token}");
            Delivered other = Assert.Single(await broker.PollSoonAsync(worker));
            Assert.Equal($"other{token}", other.Value);
            await worker.AckAsync([run, other]);
        }
    }

    [Fact]
    public async Task A_run_waits_for_all_earlier_runs_when_its_predecessor_is_cancelled()
    {
        await using TestBroker broker = TestBroker.Open();
        await CreateAsync(broker);
        foreach (string token in (string[])["1", "2", "3"])
        {
            await KillAsync(broker, "a", token);
        }

        await broker.RunRedriveAsync("orders.dlq", new RedriveChoice());
        Worker worker = new(broker.Groups, "billing", "orders");
        Delivered first = Assert.Single(await broker.PollSoonAsync(worker));
        long second = UniqueJob.ParseRunId(UniqueJob.RunIdOf("2", "a"));
        Assert.True((await broker.TryActAsync(JobCalls.WithId(JobAction.Cancel, "a") with { RunId = second })).IsChanged);
        for (int i = 0; i < 10; i++)
        {
            broker.Time.Advance(TimeSpan.FromMilliseconds(200));
            Assert.Empty(await worker.PollAsync());
        }

        await worker.AckAsync(first);
        Assert.Single(await broker.PollSoonAsync(worker));
        Assert.Equal(new JobCounts(0, 1, 0, 0, 0, 0), await broker.Api.CountJobsAsync());
    }

    [Fact]
    public async Task An_urgent_run_leaves_the_capacity_of_its_key_to_its_predecessor()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await CreateAsync(broker, DeclaredGroups.OfOrders with { KeyConcurrency = 1 });
        foreach (PriorityLane lane in (PriorityLane[])[PriorityLane.Low, PriorityLane.Low, PriorityLane.High])
        {
            long dead = (await broker.Api.CountJobsAsync()).Dead;
            await broker.PublishAsync(partition, BatchOf(broker, "a", UniqueJob.ToHeader($"{dead}", "a"), lane: lane));
            await SettleNextAsync(broker, Settlement.Reject, "bad");
            await AwaitDeadAsync(broker, dead + 1);
        }

        await broker.RunRedriveAsync("orders.dlq", new RedriveChoice { Max = 2 });
        Worker worker = new(broker.Groups, "billing", "orders");
        Delivered first = Assert.Single(await broker.PollSoonAsync(worker));
        await broker.PublishAsync(partition, Batches.Keyed("a=parked"));
        Assert.Empty(await worker.PollAsync());
        await broker.RunRedriveAsync("orders.dlq", new RedriveChoice());
        Assert.Empty(await worker.PollAsync());
        await worker.AckAsync(first);

        for (int left = 3; left > 0; left--)
        {
            await worker.AckAsync(Assert.Single(await broker.PollSoonAsync(worker)));
        }
    }

    [Theory]
    [InlineData(true, false, true, false)]
    [InlineData(true, false, false, true)]
    [InlineData(false, false, true, false)]
    [InlineData(true, true, false, false)]
    public async Task A_new_group_counts_only_for_pending_runs(bool isDeclared, bool isObserver, bool hasEnded, bool isDuplicate)
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders", new() { JobHistoryMillis = 60_000 });
        await (isDeclared ? DeclareAsync(broker, "billing") : Task.CompletedTask);
        await EnqueueAsync(broker, "a", UniqueJob.ToHeader("1", "a"));
        await (hasEnded ? SettleNextAsync(broker, Settlement.Acknowledge) : Task.CompletedTask);
        broker.Time.Advance(TimeSpan.FromSeconds(1));
        await DeclareAsync(broker, "audit", isObserver);
        await (hasEnded ? Task.CompletedTask : SettleNextAsync(broker, Settlement.Acknowledge));

        Assert.Equal(isDuplicate, await IsDuplicateAsync(broker, "a", "2"));

        await (isDuplicate ? Task.CompletedTask : SettleNextAsync(broker, Settlement.Acknowledge));
        Assert.Equal(!isObserver, await IsDuplicateAsync(broker, "a", "3"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_group_counts_for_a_cancelled_run_until_its_lease_ends(bool isLeased)
    {
        await using TestBroker broker = TestBroker.Open();
        await CreateAsync(broker);
        await EnqueueAsync(broker, "a", UniqueJob.ToHeader("1", "a"));
        Worker worker = new(broker.Groups, "billing", "orders");
        Delivered run = Assert.Single(await broker.PollSoonAsync(worker));
        Assert.True((await broker.Api.ActAsync(JobAction.Cancel, "a")).IsChanged);
        if (!isLeased)
        {
            await worker.AckAsync(run);
        }

        broker.Time.Advance(TimeSpan.FromSeconds(1));
        await DeclareAsync(broker, "audit");

        Assert.Equal(isLeased, await IsDuplicateAsync(broker, "a", "2"));
    }

    [Fact]
    public async Task An_exclusive_group_ends_a_run()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders", new() { JobHistoryMillis = 60_000 });
        await DeclareAsync(broker, "billing", type: GroupType.Exclusive);
        Offset first = (await EnqueueAsync(broker, "a", UniqueJob.ToHeader("1", "a"))).Offset;
        Assert.True(await IsDuplicateAsync(broker, "a", "2"));

        (await broker.Groups.ResetOffsetsAsync(new("billing", "orders", new ResetTarget.ToOffset(first.Next), false), default)).Require();

        Assert.False(await IsDuplicateAsync(broker, "a", "2"));
    }

    private static async Task DeclareAsync(
        TestBroker broker,
        string name,
        bool isObserver = false,
        GroupType type = GroupType.Shared,
        GroupOrder order = GroupOrder.None
    )
    {
        DeclareGroupRequest request = new(name, DeclareMode.CreateOrUpdate, _ => DeclaredGroups.OfOrders with { IsObserver = isObserver })
        {
            Type = type,
            Order = order,
        };
        (await broker.GroupAdmin.DeclareAsync(request, default)).Require();
    }
}
