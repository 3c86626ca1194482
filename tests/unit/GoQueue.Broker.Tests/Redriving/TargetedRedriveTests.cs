using GoQueue.Broker.Delivery.Backlogs;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Redriving;

public sealed class TargetedRedriveTests
{
    private static readonly TopicSettingsPatch Compacted = new() { CleanupPolicy = CleanupPolicy.Compact, SegmentMillis = 1000 };

    [Fact]
    public async Task Compaction_keeps_the_original_and_the_copy_of_each_group()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("jobs", Compacted), Batches.Keyed("k=a"));
        Worker[] workers = [await RejectAsync(broker, "mail"), await RejectAsync(broker, "stock"), new(broker.Groups, "new", "jobs")];

        Assert.Equal(2, (await broker.RunRedriveAsync("jobs.dlq")).Sent);
        await broker.CleanAsync("jobs");

        foreach (Worker worker in workers)
        {
            Assert.Equal(["a"], await worker.ValuesAsync());
        }
    }

    [Fact]
    public async Task A_message_that_retention_removed_from_a_compacted_topic_returns_only_to_its_group()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition jobs = await broker.CreateAsync(
            "jobs",
            Compacted with
            {
                CleanupPolicy = CleanupPolicy.CompactDelete,
                RetentionMillis = 1000,
            }
        );
        await broker.CreateAsync("jobs.dlq");
        await broker.PublishAsync(jobs, Batches.Keyed("k=a"));
        Worker worker = await RejectAsync(broker, "mail");
        await broker.CleanAsync("jobs");
        Assert.True(broker.LoopOf(jobs).LogStart > Offset.Zero);

        Redrive toAll = await broker.RunRedriveAsync("jobs.dlq", new RedriveChoice { AllGroups = true });
        Assert.Equal((RedriveState.Failed, 0, 1), (toAll.State, toAll.Sent, toAll.Failed));

        await broker.Topics.AlterAsync("jobs", new TopicSettingsPatch { RetentionMillis = -1 }, null, default);
        Assert.Equal(1, (await broker.RunRedriveAsync("jobs.dlq")).Sent);
        Assert.Equal(["a"], await worker.ValuesAsync());
    }

    [Fact]
    public async Task Several_values_of_a_key_that_retention_has_removed_are_redriven()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition jobs = await broker.CreateAsync(
            "jobs",
            Compacted with
            {
                CleanupPolicy = CleanupPolicy.CompactDelete,
                RetentionMillis = 1000,
            }
        );
        await broker.CreateAsync("jobs.dlq");
        await broker.PublishAsync(jobs, Batches.Keyed("k=a"));
        await RejectAsync(broker, "mail");
        await broker.PublishAsync(jobs, Batches.Keyed("k=b"));
        Worker worker = await RejectAsync(broker, "mail");
        await broker.CleanAsync("jobs");
        await broker.Topics.AlterAsync("jobs", new TopicSettingsPatch { RetentionMillis = -1 }, null, default);

        Assert.Equal(2, (await broker.RunRedriveAsync("jobs.dlq")).Sent);
        Assert.Equal(["a", "b"], await worker.ValuesAsync());
    }

    [Fact]
    public async Task A_move_task_holds_skipped_messages_with_short_durable_leases()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("jobs");
        TopicPartition dead = await broker.CreateAsync("dead");
        await broker.DeclareQueueAsync("dead");
        await broker.PublishAsync(dead, Batches.Keyed("skipped=a", "k=b", "k=c"));
        GroupId queue = broker.Metadata.Image.FindGroup("dead.sqs").Require().Id;
        RedriveChoice choice = new()
        {
            QueueGroupId = queue.Value,
            To = "jobs",
            Key = "k",
            Rate = 0.01,
        };
        Redrive job = (await broker.Redrives.PlanAsync("dead", choice, "test", static _ => true, default)).Require();
        await broker.Redrives.StartAsync(job.Id, default);
        InFlightMessages[] held = [];

        job = await broker.RedriveUntilAsync(
            job,
            seen =>
            {
                held = broker.Leader.Deliveries.Find(dead, queue) is { } delivery
                    ? [.. GroupInspection.WithLeases(new(default, new(100), [], [], []), delivery.State, default).InWork]
                    : [];
                return seen is not { State: RedriveState.Running, Sent: 0, Error: null };
            },
            TimeSpan.FromMilliseconds(20)
        );

        Assert.Equal((RedriveState.Running, 1, null), (job.State, job.Sent, job.Error));
        Assert.InRange(Assert.Single(held).MillisLeft, 1, 30_000);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Concurrent_redrives_do_not_wait_for_each_others_skipped_messages()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("jobs");
        await broker.PublishAsync(await broker.CreateAsync("jobs.dlq"), Batches.Keyed("xxyyxxyyxxyy".Select(static key => $"{key}=a")));
        Redrive? job = null;
        foreach (string key in (string[])["x", "y"])
        {
            RedriveChoice choice = new()
            {
                To = "jobs",
                Key = key,
                Rate = 2,
            };
            job = (await broker.Redrives.PlanAsync("jobs.dlq", choice, "test", static _ => true, default)).Require();
            await broker.Redrives.StartAsync(job.Id, default);
        }

        await broker.RedriveUntilAsync(
            job!,
            _ => broker.Redrives.List().All(static one => one.State == RedriveState.Done),
            TimeSpan.FromMilliseconds(50)
        );

        Assert.All(broker.Redrives.List(), static one => Assert.Equal((6, true), (one.Sent, one.ChangedMs - one.PlannedMs < 600_000)));
    }

    [Fact]
    public async Task Compaction_of_a_dead_letter_topic_removes_no_pending_message()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("jobs"), Batches.Keyed("k=a"));
        await broker.CreateAsync("jobs.dlq", Compacted);
        await RejectAsync(broker, "mail");
        await RejectAsync(broker, "stock");

        await broker.CleanAsync("jobs.dlq");

        Assert.Equal(2, (await broker.RunRedriveAsync("jobs.dlq")).Sent);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_value_in_an_open_transaction_is_not_overwritten()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition jobs = await broker.CreateAsync("jobs", Compacted);
        await broker.PublishAsync(jobs, Batches.Keyed("k=old"));
        Worker worker = await RejectAsync(broker, "mail");
        TransactionImage open = (await broker.Transactions.BeginAsync(new BeginRequest("writer", null, string.Empty), default)).Require();
        ProducerIdentity producer = new(open.ProducerId, open.Epoch);
        await broker.PublishAsync(jobs, Batches.Within(producer, 0, "new"));
        Offset end = broker.LoopOf(jobs).LogEnd;

        Task<Redrive> redriving = broker.RunRedriveAsync("jobs.dlq");
        await Eventually.TrueAsync(() => broker.LoopOf(jobs).LogEnd >= end + 2, "the redrive has written its copy and a marker");
        await broker.Transactions.EndAsync(new TransactionReference("writer", producer), isCommit: true, default);

        Redrive job = await redriving;
        Assert.Equal((RedriveState.Done, 0, 1), (job.State, job.Sent, job.Superseded));
        Assert.Equal(["new"], await worker.ValuesAsync());
    }

    [Fact]
    public async Task The_message_of_a_deleted_group_is_reported_and_stays()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("jobs"), Batches.Of("a"));
        await RejectAsync(broker, "mail");
        await broker.Groups.DeleteAsync("mail", default);

        Redrive job = await broker.RunRedriveAsync("jobs.dlq");

        Assert.Equal((RedriveState.Failed, ErrorCode.UnknownGroup), (job.State, Assert.Single(job.Failures!).Code));
        Assert.Equal(1, (await broker.RunRedriveAsync("jobs.dlq", new RedriveChoice { AllGroups = true })).Sent);
    }

    private static async Task<Worker> RejectAsync(TestBroker broker, string group)
    {
        Worker worker = new(broker.Groups, group, "jobs");
        Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Reject, await worker.PollAsync()));
        return worker;
    }
}
