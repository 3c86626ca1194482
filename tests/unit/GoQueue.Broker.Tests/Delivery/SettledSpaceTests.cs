using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Positions;
using GoQueue.Broker.Tests.Backups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Tests.Transactions;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>A queue frees the settled messages behind a pending one (X4).</summary>
public sealed class SettledSpaceTests
{
    private const int Limit = 1 << 20;

    private static readonly TopicSettingsPatch Limited = new() { KeepUnsettled = true, RetentionBytes = Limit };
    private static readonly TopicSettingsPatch Prompt = new() { DeleteSettledAfterMillis = 0, ReleaseSettled = ReleaseSettled.Always };
    private static readonly string Large = new('x', 100_000);

    [Fact]
    public async Task A_held_job_does_not_fill_the_queue_and_keeps_its_receipt()
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, Worker worker, Delivered held) = await HoldAsync(broker, Limited);

        for (int i = 0; i < 50; i++)
        {
            Assert.Equal(default, await FinishAsync(broker, partition, worker, Large));
            Assert.InRange(broker.LoopOf(partition).SizeBytes, 0, 2 * Limit);
        }

        Assert.Empty(await broker.Api.Quotas.ListWarningsAsync(default));
        Assert.Equal((1, 0), await LagAndLossAsync(broker, "billing"));
        Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Return, [held], TimeSpan.Zero));
        Assert.Equal((held.Offset, 2), (await broker.PollSoonAsync(worker)).Select(static job => (job.Offset, job.Attempt)).Single());
    }

    [Theory]
    [InlineData(ReleaseSettled.WhenFull, -1, 3)]
    [InlineData(ReleaseSettled.WhenFull, 0, 3)]
    [InlineData(ReleaseSettled.Never, 0, 3)]
    [InlineData(ReleaseSettled.Always, -1, 3)]
    [InlineData(ReleaseSettled.Always, 0, 1)]
    public async Task Far_from_its_limit_a_topic_frees_only_on_request_what_retention_would_delete(
        ReleaseSettled mode,
        long delay,
        int left
    )
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, Worker worker, _) = await HoldAsync(
            broker,
            Limited with
            {
                ReleaseSettled = mode,
                DeleteSettledAfterMillis = delay,
            }
        );

        await FinishAsync(broker, partition, worker, "a");
        await FinishAsync(broker, partition, worker, "b");
        await FreeAsync(broker, partition);

        Assert.Equal(left, (await ValuesAsync(broker, partition)).Length);
    }

    [Fact]
    public async Task The_delay_of_a_settled_message_holds_behind_a_pending_one()
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, Worker worker, _) = await HoldAsync(broker, Prompt with { DeleteSettledAfterMillis = 8000 });
        await FinishAsync(broker, partition, worker, "a");

        List<int> counts = [];
        foreach (int seconds in (int[])[0, 7, 2])
        {
            broker.Time.Advance(TimeSpan.FromSeconds(seconds));
            await FreeAsync(broker, partition);
            counts.Add((await ValuesAsync(broker, partition)).Length);
        }

        Assert.Equal([2, 2, 1], counts);
    }

    [Fact]
    public async Task Every_group_keeps_its_pending_messages_and_a_Kafka_group_keeps_all_from_its_offset()
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, Worker worker, _) = await HoldAsync(broker, Prompt);
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders, name: "audit");
        await broker.PublishAsync(partition, Batches.Of("a", "b", "c", "c", "c", "c", "c", "d", "e"));
        await broker.DelayAsync(partition, "later", TimeSpan.FromMinutes(1));
        IReadOnlyList<Delivered> jobs = await worker.PollAsync();
        OffsetCommit commit = new("kafka", string.Empty, -1, [new StoredOffset(partition, jobs[^2].Offset)]);
        Assert.Equal(default, await broker.Api.Offsets.CommitAsync(commit, default));
        await worker.AckAsync(jobs);
        Worker audit = new(broker.Groups, "audit", "orders");
        await audit.AckAsync((await audit.PollAsync(visibility: TimeSpan.FromHours(1))).Where(static job => job.Value != "b"));

        await FreeAsync(broker, partition);

        Assert.Equal(["held", "b", "d", "e"], await ValuesAsync(broker, partition));
        broker.Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("later", Assert.Single(await broker.PollSoonAsync(worker)).Value);
    }

    [Fact]
    public async Task A_late_group_and_a_reset_receive_only_the_kept_messages_after_a_restart()
    {
        VirtualDisk disk = new();
        await using (TestBroker first = TestBroker.Open(disk))
        {
            (TopicPartition partition, Worker worker, _) = await HoldAsync(first, Prompt);
            await FinishAsync(first, partition, worker, "a");
            await FreeAsync(first, partition);
            await first.PublishAsync(partition, Batches.Of("b"));
        }

        await using TestBroker broker = TestBroker.Open(disk);
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders, name: "late");
        (await broker.Groups.ResetOffsetsAsync(new("billing", "orders", new ResetTarget.Earliest(), IsDryRun: false), default)).Require();

        foreach (string group in (string[])["late", "billing"])
        {
            Assert.Equal((2, 0), await LagAndLossAsync(broker, group));
            Assert.Equal("b held", await new Worker(broker.Groups, group, "orders").PollValuesAsync());
        }
    }

    [Fact]
    public async Task A_freed_job_that_was_cancelled_during_its_delay_stays_cancelled_after_a_reset()
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, Worker worker, _) = await HoldAsync(broker, Prompt with { JobHistoryMillis = 600_000 });
        await JobHistoryCalls.EnqueueAsync(broker, "mail", delay: TimeSpan.FromSeconds(1));
        Assert.True((await broker.Api.ActAsync(JobAction.Cancel, "mail")).IsChanged);
        await broker.AdvanceUntilAsync(() => broker.LoopOf(partition).ScheduledCount == 0, "the message is due");
        await FinishAsync(broker, partition, worker, "a");
        await FreeAsync(broker, partition);
        Assert.Equal(["held"], await ValuesAsync(broker, partition));

        (await broker.Groups.ResetOffsetsAsync(new("billing", "orders", new ResetTarget.Earliest(), IsDryRun: false), default)).Require();

        Assert.Equal("Cancelled 0", await JobHistoryCalls.DescribeAsync(broker, "mail"));
    }

    [Fact]
    public async Task A_freed_job_keeps_its_id_and_its_result_in_a_restart_a_reset_and_a_restore()
    {
        BackupSite site = new();
        VirtualDisk disk = new();
        await using (TestBroker first = site.Open(disk: disk))
        {
            (TopicPartition partition, _, _) = await HoldAsync(
                first,
                Prompt with
                {
                    JobHistoryMillis = 600_000,
                    DeduplicationWindowMillis = 600_000,
                }
            );
            await JobHistoryCalls.EnqueueAsync(first, "mail");
            await JobHistoryCalls.SettleNextAsync(first, Settlement.Acknowledge, "sent");
            await BackupSite.BackUpAsync(first);
            await FreeAsync(first, partition);
            Assert.Equal(["held"], await ValuesAsync(first, partition));
            await BackupSite.BackUpAsync(first);
        }

        await using (TestBroker restarted = site.Open(disk: disk))
        {
            await CheckAsync(restarted);
            (
                await restarted.Groups.ResetOffsetsAsync(new("billing", "orders", new ResetTarget.Earliest(), IsDryRun: false), default)
            ).Require();
            Assert.Equal("Finished 1 sent", await JobHistoryCalls.DescribeAsync(restarted, "mail"));
        }

        await using TestBroker restored = site.Open("other");
        await BackupSite.RestoreAsync(restored);
        await CheckAsync(restored);

        static async Task CheckAsync(TestBroker broker)
        {
            Assert.Equal("Finished 1 sent", await JobHistoryCalls.DescribeAsync(broker, "mail"));
            Assert.Single(await broker.Api.ListJobsAsync(JobState.Finished));
            Assert.True((await JobHistoryCalls.EnqueueAsync(broker, "mail")).IsDuplicate);
            Assert.Equal(["held"], await ValuesAsync(broker, broker.PartitionsOf("orders")[0]));
            Assert.Equal((1, 0), await LagAndLossAsync(broker, "billing"));
        }
    }

    [Theory]
    [InlineData(true, FormatLevel.Six, "because the topic is tiered")]
    [InlineData(false, FormatLevel.Five, "because the upgrade is not finalized")]
    public async Task A_topic_that_cannot_free_space_says_why(bool isTiered, byte level, string reason)
    {
        await using TestBroker broker = new BackupSite().Open();
        (await broker.Metadata.ProposeAsync(new FormClusterCommand("test") { Level = level }, default)).Require();
        (TopicPartition partition, Worker worker, _) = await HoldAsync(broker, Limited with { Tiered = isTiered });

        Error error = default;
        for (int i = 0; i < 20 && error == default; i++)
        {
            error = await FinishAsync(broker, partition, worker, Large);
        }

        Assert.Contains(reason, error.Detail, StringComparison.Ordinal);
        Assert.True(broker.LoopOf(partition).Maintenance.Released.At.IsNone);
    }

    [Fact]
    public async Task A_topic_with_freed_messages_can_become_tiered()
    {
        await using TestBroker broker = new BackupSite().Open();
        (TopicPartition partition, Worker worker, Delivered held) = await HoldAsync(broker, Prompt);
        await FinishAsync(broker, partition, worker, "a");
        await FreeAsync(broker, partition);
        await FinishAsync(broker, partition, worker, "b");
        await FreeAsync(broker, partition);

        (
            await broker.Topics.AlterAsync("orders", new TopicSettingsPatch { Tiered = true, LocalRetentionMillis = 0 }, null, default)
        ).Require();
        await BackupSite.UntilAsync(broker, () => broker.LoopOf(partition).FirstKept > held.Offset);

        Assert.Equal(["held"], await ValuesAsync(broker, partition));
        await worker.SettleAsync(Settlement.Return, [held], TimeSpan.Zero);
        Assert.Equal("held", Assert.Single(await broker.PollSoonAsync(worker)).Value);
    }

    [Fact]
    public async Task Pending_messages_that_are_spread_over_the_log_still_fill_it()
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, Worker worker, _) = await HoldAsync(broker, Limited);

        Error error = default;
        for (int held = 0; held < 40 && error == default; held++)
        {
            await broker.PublishAsync(partition, Batches.Of(Large));
            await worker.PollAsync(visibility: TimeSpan.FromHours(1));
            error = await FinishAsync(broker, partition, worker, Large);
        }

        Assert.Equal(ErrorCode.QuotaExceeded, error.Code);
        Assert.InRange(broker.LoopOf(partition).SizeBytes, Limit, 2.25 * Limit);
    }

    [Fact]
    public async Task An_undeclared_group_of_another_topic_delays_no_release()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("other");
        await new Worker(broker.Groups, "audit", "other").PollAsync();
        (TopicPartition partition, Worker worker, _) = await HoldAsync(broker, Limited, partitions: 2);

        for (int i = 0; i < 30; i++)
        {
            Assert.Equal(default, await FinishAsync(broker, partition, worker, Large));
        }

        Assert.InRange(broker.LoopOf(partition).SizeBytes, 0, 2 * Limit);
    }

    [Fact]
    public async Task A_full_queue_names_the_group_that_lags_and_not_the_older_held_job()
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, Worker worker, _) = await HoldAsync(broker, Limited);
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders, name: "audit");
        Worker audit = new(broker.Groups, "audit", "orders");
        await audit.AckAsync(await audit.PollAsync());

        Error error = default;
        for (int i = 0; i < 20 && error == default; i++)
        {
            error = await FinishAsync(broker, partition, worker, Large);
        }

        Assert.Contains("in group audit (", error.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_idle_queue_deletes_its_expired_history_after_the_held_job_ends()
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, Worker worker, Delivered held) = await HoldAsync(broker, Prompt with { JobHistoryMillis = 1000 });
        for (int batch = 0; batch < 20; batch++)
        {
            await broker.PublishAsync(partition, Batches.WithIds([.. Enumerable.Range(0, 1000).Select(i => $"{batch}-{i}=a")]));
        }

        while (await worker.PollAsync(max: 900) is { Count: > 0 } jobs)
        {
            await worker.AckAsync(jobs);
        }

        await FreeAsync(broker, partition);
        Assert.InRange(broker.LoopOf(partition).SizeBytes, 300_000, long.MaxValue);
        await worker.AckAsync(held);

        for (int pass = 0; pass < 8; pass++)
        {
            broker.Time.Advance(TimeSpan.FromSeconds(2));
            await FreeAsync(broker, partition);
        }

        await Eventually.TrueAsync(() => broker.LoopOf(partition).SizeBytes < 100_000, "the history is deleted");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    public async Task A_quota_frees_a_settled_queue_without_waiting_for_retention(long delay)
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, Worker worker, Delivered held) = await HoldAsync(broker, new() { DeleteSettledAfterMillis = delay });
        await FinishAsync(broker, partition, worker, Large);
        await worker.AckAsync(held);
        PartitionLoop loop = broker.LoopOf(partition);

        for (int report = 0; report < 2; report++)
        {
            await loop.InspectAsync(_ =>
            {
                loop.Deletions.Space.Request(SpaceNeed.NearQuota);
                return true;
            });
            await loop.Deletions.Space.Round;
            broker.Time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.InRange(loop.SizeBytes, 0, Large.Length / 2);
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(1, 0, 1)]
    [InlineData(9, 0, 1)]
    [InlineData(1, 50, 12)]
    public async Task Filtered_messages_behind_waiting_ones_do_not_fill_the_queue(int groups, int largeWaiting, int limits)
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, Worker worker, Delivered held) = await HoldAsync(
            broker,
            Limited with
            {
                RetentionBytes = limits * Limit,
            }
        );
        for (int i = 0; i < groups; i++)
        {
            await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Filter = "key == 'rare'" }, name: $"audit{i}");
        }

        for (int i = 0; i <= largeWaiting; i++)
        {
            await broker.PublishAsync(partition, Batches.Keyed($"rare={(i == 0 ? "waiting" : Large)}"));
            await worker.AckAsync(await worker.PollAsync());
        }

        for (int i = 0; i < 22 * limits; i++)
        {
            await Eventually.TrueAsync(async () => await FinishAsync(broker, partition, worker, Large) == default, "the queue has room");
        }

        Assert.InRange(broker.LoopOf(partition).SizeBytes, 0, 2 * limits * Limit);
        Assert.Equal([ErrorCode.None], await worker.AckAsync(held));
        Assert.Equal(1 + largeWaiting, (await new Worker(broker.Groups, "audit0", "orders").PollAsync(maxBytes: 8 << 20)).Count);
    }

    [Fact]
    public async Task Expired_messages_behind_a_waiting_one_are_dead_lettered_before_they_fill_the_queue()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", Limited with { DeadLetterExpired = true });
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        await broker.PublishAsync(partition, Batches.Of("waiting"));

        for (int i = 0; i < 22; i++)
        {
            await Eventually.TrueAsync(
                async () =>
                {
                    broker.Time.Advance(TimeSpan.FromMilliseconds(200));
                    using RecordBatchBuilder batch = new();
                    RecordHeader[] ttl = [RecordHeader.OfText(RecordTtl.HeaderName, "1")];
                    Assert.True(
                        batch.TryAppend(UnixMillis.From(broker.Time), default, true, new byte[Large.Length], false, ttl, int.MaxValue)
                    );
                    return (await broker.PublishAsync(partition, batch.Build())).IsOk;
                },
                "the queue has room"
            );
        }

        Assert.NotEmpty(await broker.ReadAllAsync(broker.PartitionsOf("orders.dlq")[0]));
        Assert.Equal("waiting", (await ValuesAsync(broker, partition))[0]);
    }

    [Fact]
    public async Task A_full_queue_names_an_open_transaction_and_not_the_older_held_job()
    {
        await using TestBroker broker = TestBroker.Open();
        (TopicPartition partition, _, _) = await HoldAsync(broker, Limited);
        TransactionReference open = await TransactionSteps.BeginAsync(broker, "writer");
        Offset first = (await broker.PublishAsync(partition, Batches.Within(open.Producer, 0, "a"))).BaseOffset;

        PublishReceipt receipt;
        while ((receipt = await broker.PublishAsync(partition, Batches.Of(Large))).IsOk) { }

        Assert.EndsWith(
            $"transaction at offset {first} on: end it, or raise retentionBytes",
            receipt.Error.Detail,
            StringComparison.Ordinal
        );
    }

    /// <summary>Creates the queue with one job, which stays in flight.</summary>
    private static async Task<(TopicPartition, Worker, Delivered)> HoldAsync(
        TestBroker broker,
        TopicSettingsPatch settings,
        int partitions = 1
    )
    {
        TopicPartition partition = await broker.CreateAsync("orders", settings, partitions);
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        await broker.PublishAsync(partition, Batches.Of("held"));
        Worker worker = new(broker.Groups, "billing", "orders");
        return (partition, worker, Assert.Single(await worker.PollAsync(visibility: TimeSpan.FromHours(1))));
    }

    /// <summary>Publishes and acknowledges a job. Returns the error of the publish.</summary>
    private static async Task<Error> FinishAsync(TestBroker broker, TopicPartition partition, Worker worker, string value)
    {
        PublishReceipt receipt = await broker.PublishAsync(partition, Batches.Of(value));
        await broker.LoopOf(partition).Deletions.Space.Round;
        if (receipt.IsOk)
        {
            Assert.Equal([ErrorCode.None], await worker.AckAsync(await worker.PollAsync()));
        }

        broker.Time.Advance(TimeSpan.FromMilliseconds(200));
        return receipt.Error;
    }

    private static async Task FreeAsync(TestBroker broker, TopicPartition partition)
    {
        PartitionLoop loop = broker.LoopOf(partition);
        await loop.Deletions.Space.Round;
        await loop.MaintainAsync();
        await loop.Deletions.Space.Round;
    }

    private static async Task<string[]> ValuesAsync(TestBroker broker, TopicPartition partition) =>
        [.. (await BackupSite.ReadRetainedAsync(broker, partition)).Select(static record => record.Split('=', 2)[1])];

    private static async Task<(long, long)> LagAndLossAsync(TestBroker broker, string group)
    {
        GroupPartition position = await broker.Groups.PositionOfAsync(group);
        return (position.Lag, position.Lost);
    }
}
