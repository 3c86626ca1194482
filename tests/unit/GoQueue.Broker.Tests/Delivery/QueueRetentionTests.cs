using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Cursors;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>What retention does with messages that a group has or has not settled.</summary>
public sealed class QueueRetentionTests
{
    [Fact]
    public async Task Deleted_unsettled_messages_are_counted_once_and_the_count_survives_a_restart()
    {
        VirtualDisk disk = new();
        await using (TestBroker broker = TestBroker.Open(disk))
        {
            TopicPartition partition = await broker.CreateAsync("orders", new TopicSettingsPatch { RetentionMillis = 1000 });
            await broker.PublishAsync(partition, Batches.Of("a", "b", "c"));
            Worker worker = new(broker.Groups, "billing", "orders");
            IReadOnlyList<Delivered> leased = await worker.PollAsync();
            await worker.AckAsync(leased[1]);
            await worker.SettleAsync(Settlement.Extend, [leased[0], leased[2]], TimeSpan.Zero); // retention would wait for their leases

            Assert.InRange(await StartAfterAsync(broker, partition, 2), 3, 10);
            await StartAfterAsync(broker, partition, 2);
        }

        await using TestBroker restarted = TestBroker.Open(disk);
        GroupPartition position = await restarted.Groups.PositionOfAsync();
        Assert.Equal((2, 0), (position.Lost, position.Lag));
    }

    [Fact]
    public async Task Unsettled_messages_outlive_the_retention_time_until_every_group_has_settled_them()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new TopicSettingsPatch { RetentionMillis = 1000, KeepUnsettled = true }
        );
        await broker.PublishAsync(partition, Batches.Of("a"));
        Assert.Equal(0, await StartAfterAsync(broker, partition, 2));

        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        await DrainAsync(broker, "audit");
        Assert.Equal(0, await StartAfterAsync(broker, partition, 2));

        await DrainAsync(broker, "billing");
        Assert.Equal(broker.LoopOf(partition).LogEnd.Value, await StartAfterAsync(broker, partition, 2));
    }

    [Theory]
    [InlineData(-1, 0)]
    [InlineData(1000, -1)]
    public async Task Retention_keeps_a_redelivered_message_whose_earlier_acknowledgement_commits_late(long retention, long afterSettled)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new TopicSettingsPatch { RetentionMillis = retention, DeleteSettledAfterMillis = afterSettled }
        );
        await broker.PublishAsync(partition, Batches.Of("a"));
        GroupImage group = await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> leased = await worker.PollAsync();

        // The leader has redelivered the message, because the outcome of this record was unknown.
        PartitionLoop loop = broker.LoopOf(partition);
        SharedBuffer settled = CursorRecords.Settled(group.Id, [new OffsetRange(Offset.Zero, new Offset(1))], UnixMillis.From(broker.Time));
        Assert.True((await loop.AppendStateAsync(settled, loop.LeadingEpoch)).IsOk);
        Assert.Equal((0, 0), (await StartAfterAsync(broker, partition, 1), await StartAfterAsync(broker, partition, 1)));

        await worker.SettleAsync(Settlement.Return, leased, TimeSpan.Zero);
        Assert.InRange(await StartAfterAsync(broker, partition, 1), 1, 10);
    }

    [Fact]
    public async Task The_cursor_of_a_deleted_group_does_not_hold_retention()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new TopicSettingsPatch { RetentionMillis = 1000, KeepUnsettled = true }
        );
        await DrainAsync(broker, "audit");
        await broker.PublishAsync(partition, Batches.Of("a"));
        await DrainAsync(broker, "billing");
        Assert.True(await StartAfterAsync(broker, partition, 2) < broker.LoopOf(partition).LogEnd.Value);

        GroupImage audit = broker.Metadata.Image.FindGroup("audit").Value;
        await broker.Metadata.ProposeAsync(new DeleteGroupCommand(audit.Id, audit.Version), default);

        Assert.Equal(broker.LoopOf(partition).LogEnd.Value, await StartAfterAsync(broker, partition, 2));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_dead_letter_that_another_group_has_settled_is_kept_for_the_redrive_group()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "orders.dlq",
            new TopicSettingsPatch { RetentionMillis = 1000, KeepUnsettled = true }
        );
        await broker.PublishAsync(partition, Batches.Of("a"));

        Assert.Equal(1, await DrainAsync(broker, "alerts", "orders.dlq"));
        Assert.Equal(0, await StartAfterAsync(broker, partition, 2));

        Assert.Equal(1, (await broker.RunRedriveAsync("orders.dlq", new RedriveChoice { IsDiscard = true })).Sent);
        Assert.InRange(await StartAfterAsync(broker, partition, 2), 1, 10);
    }

    [Fact]
    public async Task A_monitor_does_not_cause_the_early_deletion_of_a_pending_dead_letter()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.CreateAsync("orders");
        TopicPartition partition = await broker.CreateAsync("orders.dlq", new TopicSettingsPatch { DeleteSettledAfterMillis = 1000 });
        await broker.PublishAsync(partition, Batches.Of("a"));
        await broker.GroupAdmin.DeclareAsync(new() { Topics = ["orders.dlq"] }, name: "alerts");

        Assert.Equal(1, await DrainAsync(broker, "alerts", "orders.dlq"));

        await StartAfterAsync(broker, partition, 0);
        Assert.Equal(0, await StartAfterAsync(broker, partition, 4));
    }

    [Fact]
    public async Task Pending_dead_letters_of_several_groups_outlast_an_inherited_size_limit()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", new TopicSettingsPatch { RetentionBytes = 1 << 20 });
        for (int i = 0; i < 3; i++)
        {
            await broker.PublishAsync(partition, Batches.Of(new string('x', 300_000)));
        }

        foreach (string group in (string[])["mail", "stock", "audit"])
        {
            Worker worker = new(broker.Groups, group, "orders");
            await worker.SettleAsync(Settlement.Reject, await worker.PollAsync());
        }

        TopicPartition deadLetters = broker.PartitionsOf("orders.dlq")[0];
        Assert.Equal(0, await StartAfterAsync(broker, deadLetters, 2));

        Assert.Equal(9, (await broker.RunRedriveAsync("orders.dlq", new RedriveChoice { IsDiscard = true })).Sent);
        Assert.InRange(await StartAfterAsync(broker, deadLetters, 2), 1, 20);
    }

    [Fact]
    public async Task Settled_messages_are_deleted_after_the_delay_and_only_for_a_declared_group()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", new TopicSettingsPatch { DeleteSettledAfterMillis = 3000 });
        await broker.PublishAsync(partition, Batches.Of("a", "b", "c"));
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> jobs = await worker.PollAsync();
        await worker.AckAsync(jobs[0], jobs[2]);
        await StartAfterAsync(broker, partition, 0);
        Assert.Equal(0, await StartAfterAsync(broker, partition, 4));

        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        await StartAfterAsync(broker, partition, 0);
        Assert.Equal(0, await StartAfterAsync(broker, partition, 2));
        Assert.Equal(1, await StartAfterAsync(broker, partition, 1));
    }

    [Fact]
    public async Task One_pending_job_is_named_by_a_warning_and_then_by_the_error_of_the_size_limit()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new TopicSettingsPatch
            {
                RetentionBytes = 1 << 20,
                KeepUnsettled = true,
                ReleaseSettled = ReleaseSettled.Never,
            }
        );
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        Offset pending = (await broker.PublishAsync(partition, Batches.Of("pending"))).BaseOffset;
        Worker worker = new(broker.Groups, "billing", "orders");
        Delivered running = Assert.Single(await worker.PollAsync());
        string clause =
            $"0/{pending} of topic orders in group billing (1 pending in this partition), and it keeps all later messages on disk "
            + $"because releaseSettled is never: process it, or run `goqueue job cancel billing orders 0/{pending}`";

        List<string?> warnings = [];
        PublishReceipt receipt;
        while ((receipt = await broker.PublishAsync(partition, Batches.Of(new string('x', 100_000)))).IsOk)
        {
            await worker.AckAsync(Assert.Single(await worker.PollAsync()));
            warnings.Add((await broker.Api.Quotas.ListWarningsAsync(default)).SingleOrDefault());
        }

        Assert.Null(warnings[6]);
        Assert.EndsWith(clause, warnings[^2], StringComparison.Ordinal);
        Assert.EndsWith(clause, receipt.Error.Detail, StringComparison.Ordinal);
        await worker.AckAsync(running);
        Assert.Empty(await broker.Api.Quotas.ListWarningsAsync(default));
    }

    [Fact]
    public async Task A_full_partition_rejects_publishes_until_the_group_catches_up()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new TopicSettingsPatch { RetentionBytes = 1 << 20, KeepUnsettled = true }
        );
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        List<PublishReceipt> receipts = [];
        for (int i = 0; i < 20; i++)
        {
            receipts.Add(await broker.PublishAsync(partition, Batches.Of(new string('x', 100_000))));
        }

        Assert.Equal(ErrorCode.QuotaExceeded, receipts[^1].Error.Code);
        Assert.Contains("group billing", receipts[^1].Error.Detail, StringComparison.Ordinal);
        await StartAfterAsync(broker, partition, 0);
        Assert.Equal(receipts.Count(receipt => receipt.IsOk), await DrainAsync(broker, "billing"));
        Assert.True((await broker.PublishAsync(partition, Batches.Of("a"))).IsOk);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_late_group_releases_messages_that_are_interleaved_with_many_state_records()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", new TopicSettingsPatch { DeleteSettledAfterMillis = 0 });
        for (int i = 0; i < 300; i++)
        {
            await broker.PublishAsync(partition, Batches.Of("a"));
            await DrainAsync(broker, "audit");
        }

        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        Assert.Equal(300, await DrainAsync(broker, "billing"));

        await Eventually.TrueAsync(async () => await StartAfterAsync(broker, partition, 1) >= 600, "all messages are deleted");
        GroupPartition position = await broker.Groups.PositionOfAsync();
        Assert.Equal((0, 0), (position.Lag, position.Lost));
    }

    [Fact]
    public void A_settlement_counts_only_after_its_record_is_committed_and_not_after_a_reset()
    {
        SettledOffsets offsets = new(new LeaderEpoch(1));
        offsets.Observe(new Offset(5), logEnd: new Offset(10), highWatermark: new Offset(9));
        Assert.Equal(0, offsets.Committed.Value);
        offsets.Observe(new Offset(8), logEnd: new Offset(12), highWatermark: new Offset(10));
        Assert.Equal(5, offsets.SettledFor(0, TimeSpan.Zero).Value);
        offsets.Observe(new Offset(2), logEnd: new Offset(13), highWatermark: new Offset(10));
        Assert.Equal(2, offsets.SettledFor(0, TimeSpan.Zero).Value);
    }

    [Fact]
    public async Task An_unchanged_commit_writes_nothing()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.Of("a", "b"));

        Offset end = await CommitAsync(1);
        Assert.Equal((end, end, end.Next), (await CommitAsync(1), await CommitAsync(0), await CommitAsync(2)));

        async Task<Offset> CommitAsync(long next)
        {
            CommitRequest commit = new("billing", null, [new CommittedPosition(partition, new Offset(next))]);
            Assert.Equal(ErrorCode.None, (await broker.Groups.CommitAsync(commit, CancellationToken.None)).Code);
            return broker.LoopOf(partition).LogEnd;
        }
    }

    private static async Task<int> DrainAsync(TestBroker broker, string group, string topic = "orders")
    {
        Worker worker = new(broker.Groups, group, topic);
        int count = 0;
        while (await worker.PollAsync() is { Count: > 0 } jobs)
        {
            count += (await worker.AckAsync(jobs)).Count(code => code == ErrorCode.None);
        }

        return count;
    }

    private static async Task<long> StartAfterAsync(TestBroker broker, TopicPartition partition, int seconds)
    {
        broker.Time.Advance(TimeSpan.FromSeconds(seconds));
        await broker.LoopOf(partition).MaintainAsync();
        return (await broker.OffsetsAsync(partition)).LogStart.Value;
    }
}
