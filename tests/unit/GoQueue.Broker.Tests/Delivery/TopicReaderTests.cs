using GoQueue.Broker.Groups;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Positions;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>The groups and the messages that retention waits for.</summary>
public sealed class TopicReaderTests
{
    private static readonly TopicSettingsPatch Kept = new() { RetentionMillis = 1000, KeepUnsettled = true };

    [Theory]
    [InlineData("cursor")]
    [InlineData("stored offset")]
    [InlineData("member")]
    public async Task A_group_is_protected_in_a_partition_in_which_it_has_no_offset(string evidence)
    {
        await using TestBroker broker = TestBroker.OpenWithFrequentMaintenance();
        TopicPartition first = await broker.CreateAsync("orders", Kept);
        JoinRequest join = new("audit", ["orders"], GroupType.Exclusive, MemberImage.MaxSessionTimeout, null, "host") { Profile = new() };
        await (
            evidence switch
            {
                "cursor" => new Worker(broker.Groups, "audit", "orders").PollAsync(),
                "stored offset" => CommitAsync(broker, first, 0),
                _ => broker.WhileTimePassesAsync(async () => (await broker.Groups.JoinAsync(join, default)).Require()),
            }
        );
        TopicPartition added = await broker.AddPartitionAsync("orders");
        await broker.PublishAsync(added, Batches.Of("a"));
        Worker billing = new(broker.Groups, "billing", "orders");
        await billing.AckAsync(Assert.Single(await billing.PollAsync()));

        await broker.CleanAsync("orders"); // before the leader has asked the other partition
        await broker.AwaitRetentionAsync();

        Assert.Equal(Offset.Zero, broker.LoopOf(added).LogStart);
    }

    [Fact]
    public async Task A_group_of_another_topic_holds_nothing()
    {
        await using TestBroker broker = TestBroker.OpenWithFrequentMaintenance();
        TopicPartition first = await broker.CreateAsync("orders", Kept, partitions: 2);
        await CommitAsync(broker, await broker.CreateAsync("other"), 0);
        await broker.PublishAsync(first, Batches.Of("a"));
        Worker billing = new(broker.Groups, "billing", "orders");
        await billing.AckAsync(await billing.PollAsync());

        await broker.AdvanceUntilAsync(() => broker.LoopOf(first).LogStart > Offset.Zero, "the message is deleted");
    }

    [Fact]
    public async Task A_loss_in_an_added_partition_is_counted_for_a_stopped_group()
    {
        await using TestBroker broker = TestBroker.OpenWithFrequentMaintenance();
        await broker.CreateAsync("orders", Kept with { KeepUnsettled = false });
        await new Worker(broker.Groups, "audit", "orders").PollAsync();
        TopicPartition added = await broker.AddPartitionAsync("orders");
        await broker.PublishAsync(added, Batches.Of("a", "b"));
        await broker.CleanAsync("orders"); // before the leader has asked the other partition

        await broker.AdvanceUntilAsync(() => broker.LoopOf(added).LogStart > Offset.Zero, "the messages are deleted");

        Assert.Equal(2, (await broker.Groups.DescribeAsync("audit", default)).Require().Partitions.Sum(static one => one.Lost));
    }

    [Fact]
    public async Task A_loss_is_counted_in_a_partition_that_a_stopped_group_has_not_reached()
    {
        await using TestBroker broker = TestBroker.OpenWithFrequentMaintenance();
        await broker.CreateAsync("orders", Kept with { KeepUnsettled = false }, partitions: 2);
        await new Worker(broker.Groups, "audit", "orders").PollAsync();
        Assert.True(broker.Metadata.Image.TryGetGroup("audit", out GroupImage? group));
        TopicPartition missed = broker.PartitionsOf("orders")[1];
        PartitionLoop loop = broker.LoopOf(missed);
        await loop.AppendStateAsync(CursorRecords.Closed(group.Id, UnixMillis.From(broker.Time)), loop.LeadingEpoch);
        await broker.PublishAsync(missed, Batches.Of("a", "b"));
        Offset end = loop.LogEnd;

        await broker.AdvanceUntilAsync(() => loop.LogStart >= end, "the messages are deleted");

        Assert.Equal(2, (await broker.Groups.DescribeAsync("audit", default)).Require().Partitions.Sum(static one => one.Lost));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_Kafka_group_holds_its_own_backlog_but_no_redrive_for_another_group(bool expires)
    {
        await using TestBroker broker = TestBroker.OpenWithFrequentMaintenance();
        TopicPartition orders = await broker.CreateAsync("orders", new TopicSettingsPatch { DeleteSettledAfterMillis = 0 });
        await broker.PublishAsync(orders, Batches.Of("a"));
        await CommitAsync(broker, orders, 1);
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        Worker billing = new(broker.Groups, "billing", "orders");
        await billing.SettleAsync(Settlement.Reject, await billing.PollAsync());
        await broker.RunRedriveAsync("orders.dlq");
        await billing.AckAsync(await broker.PollSoonAsync(billing));
        Offset unread = (await broker.PublishAsync(orders, Batches.Of("b"))).Find(0).Offset;
        await billing.AckAsync(await billing.PollAsync());
        (await broker.Topics.AlterAsync("orders", expires ? Kept : new() { KeepUnsettled = true }, null, default)).Require();

        await broker.AdvanceUntilAsync(() => broker.Metadata.Image.Offsets.In(orders).Single().Offset >= unread, "the offset moves");

        Assert.Equal(unread, broker.LoopOf(orders).LogStart);
    }

    [Fact]
    public async Task Compaction_keeps_an_expired_message_that_a_stopped_group_must_dead_letter()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicSettingsPatch compacted = new()
        {
            CleanupPolicy = CleanupPolicy.Compact,
            SegmentMillis = 1000,
            DeleteRetentionMillis = 0,
            DeadLetterExpired = true,
        };
        TopicPartition orders = await broker.CreateAsync("orders", compacted);
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        using RecordBatchBuilder batch = new();
        batch.Reset();
        batch.TryAppend(
            UnixMillis.From(broker.Time),
            "k"u8,
            false,
            "a"u8,
            false,
            [RecordHeader.OfText(RecordTtl.HeaderName, "1")],
            int.MaxValue
        );
        await broker.PublishAsync(orders, batch.Build());
        for (int pass = 0; pass < 4; pass++)
        {
            await broker.CleanAsync("orders");
        }

        await broker.WhileTimePassesAsync(() => new Worker(broker.Groups, "billing", "orders").PollAsync());

        Assert.Equal("a", await broker.Api.JobValuesAsync(JobState.Dead));
    }

    private static async Task CommitAsync(TestBroker broker, TopicPartition partition, long offset)
    {
        OffsetCommit commit = new("audit", string.Empty, -1, [new StoredOffset(partition, new Offset(offset))]);
        Assert.Equal(ErrorCode.None, (await broker.Api.Offsets.CommitAsync(commit, default)).Code);
    }
}
