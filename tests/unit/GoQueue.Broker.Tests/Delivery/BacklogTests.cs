using System.Text;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>Polls, lag and retention agree on what a group still needs.</summary>
public sealed class BacklogTests
{
    private static readonly GroupSettings Filtered = DeclaredGroups.OfOrders with { Filter = "key != 'filtered'" };

    [Theory]
    [InlineData("plain", 1, 1, true, 1, 1)]
    [InlineData("filtered", 0, 0, false, 0, 1)]
    [InlineData("expired", 0, 0, false, 0, 1)]
    [InlineData("purged", 0, 0, false, 0, 0)]
    [InlineData("aborted", 0, 0, false, 0, 0)]
    [InlineData("redriven", 0, 0, false, 0, 1)] // only a group with a filter reads its backlog to measure the lag
    [Trait("Speed", "Slow")]
    public async Task Each_reader_counts_each_kind_of_message_as_documented(
        string kind,
        int polled,
        int lag,
        bool holdsRetention,
        int lost,
        int purged
    )
    {
        await using (TestBroker broker = await OpenWithAsync(kind, keepsUnsettled: false))
        {
            Assert.Equal(lag, (await broker.Groups.PositionOfAsync()).Lag);
            Assert.Equal(purged, await PurgeAsync(broker, isDryRun: true));
            Assert.Equal(polled, (await new Worker(broker.Groups, "billing", "orders").PollAsync()).Count);
        }

        await using (TestBroker broker = await OpenWithAsync(kind, keepsUnsettled: false))
        {
            await ExpireAsync(broker);
            Assert.Equal(lost, (await broker.Groups.PositionOfAsync()).Lost);
        }

        await using (TestBroker broker = await OpenWithAsync(kind, keepsUnsettled: true))
        {
            int rounds = 0;
            await Eventually.TrueAsync(
                async () => await ExpireAsync(broker) > 0 || (holdsRetention && ++rounds == 10),
                "retention proceeds without a poll"
            );
            Assert.Equal(holdsRetention, await ExpireAsync(broker) == 0);
            Assert.Equal(polled, (await new Worker(broker.Groups, "billing", "orders").PollAsync()).Count);
        }
    }

    [Theory]
    [InlineData("expired")]
    [InlineData("filtered")]
    [InlineData("compacted")]
    public async Task A_message_that_ends_during_its_backoff_releases_its_key(string end)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicSettingsPatch settings = new() { CleanupPolicy = end == "compacted" ? CleanupPolicy.Compact : null, SegmentMillis = 1000 };
        TopicPartition partition = await broker.CreateAsync("orders", settings);
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders, order: GroupOrder.Key);
        await broker.PublishAsync(partition, OfKey(broker, "one", expires: end == "expired"));
        Worker worker = new(broker.Groups, "billing", "orders");
        await worker.SettleAsync(Settlement.Return, await worker.PollAsync(), TimeSpan.FromHours(10));
        await broker.PublishAsync(partition, OfKey(broker, "two", expires: false));
        Assert.Empty(await worker.PollAsync());

        if (end == "filtered")
        {
            await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Filter = "headers.name != 'one'" });
        }
        else if (end == "compacted")
        {
            await broker.CleanAsync("orders");
        }

        string received = string.Empty;
        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromSeconds(1));
                return (received = await worker.PollValuesAsync()).Length > 0;
            },
            "the key is released"
        );
        Assert.Equal("two", received);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Speed", "Slow")]
    public async Task A_message_that_expires_while_it_waits_does_not_hold_retention(bool isThrottled)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new TopicSettingsPatch { RetentionMillis = 60_000, KeepUnsettled = true }
        );
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { KeyRate = isThrottled ? new(1, 86_400_000) : null });
        await broker.PublishAsync(partition, OfKey(broker, "one", expires: true));
        await broker.PublishAsync(partition, OfKey(broker, "two", expires: true));
        Worker worker = new(broker.Groups, "billing", "orders");
        await (
            isThrottled
                ? worker.SettleAsync(Settlement.Acknowledge, await worker.PollAsync())
                : worker.SettleAsync(Settlement.Return, await worker.PollAsync(), TimeSpan.FromDays(1))
        );

        await Eventually.TrueAsync(async () => await ExpireAsync(broker, TimeSpan.FromSeconds(5)) > 1, "retention proceeds");
    }

    [Fact]
    public async Task Expired_messages_use_no_rate()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Rate = new(1, 3_600_000) });
        await broker.PublishAsync(partition, Expiring(broker, 500));
        await broker.PublishAsync(partition, Batches.Of("live"));
        broker.Time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal("live", await new Worker(broker.Groups, "billing", "orders").PollValuesAsync());
    }

    [Fact]
    public async Task A_message_that_waits_for_a_retry_is_dead_lettered_before_retention_deletes_it()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", new TopicSettingsPatch { RetentionMillis = 60_000 });
        await broker.PublishAsync(partition, Batches.Of("a"));
        Worker worker = new(broker.Groups, "billing", "orders");
        await worker.SettleAsync(Settlement.Return, await worker.PollAsync(), TimeSpan.FromHours(10));

        broker.Time.Advance(TimeSpan.FromMinutes(2));
        await Eventually.TrueAsync(async () => await ExpireAsync(broker, TimeSpan.FromMilliseconds(100)) > 0, "retention proceeds");

        Assert.Equal("a", await new Worker(broker.Groups, "inspection", "orders.dlq").PollValuesAsync());
        Assert.Equal(0, (await broker.Groups.PositionOfAsync()).Lost);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(GroupOrder.Key)]
    [Trait("Speed", "Slow")]
    public async Task Expired_messages_are_dead_lettered_before_retention_deletes_them(GroupOrder? order)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new TopicSettingsPatch { RetentionMillis = 60_000, DeadLetterExpired = true }
        );
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders, order: order);
        for (int i = 0; i < 3; i++)
        {
            await broker.PublishAsync(partition, OfKey(broker, "live", expires: false));
            await broker.PublishAsync(partition, OfKey(broker, $"expired{i}", expires: true));
        }

        long end = broker.LoopOf(partition).LogEnd.Value;
        broker.Time.Advance(TimeSpan.FromMinutes(2));
        await Eventually.TrueAsync(async () => await ExpireAsync(broker, TimeSpan.FromMilliseconds(100)) >= end, "retention proceeds");

        Assert.Equal("expired0 expired1 expired2", await new Worker(broker.Groups, "inspection", "orders.dlq").PollValuesAsync());
        Assert.Equal(3, (await broker.Groups.PositionOfAsync()).Lost);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_large_backlog_of_expired_messages_does_not_count_as_lost()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", new TopicSettingsPatch { RetentionMillis = 60_000 });
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        for (int i = 0; i < 20; i++)
        {
            await broker.PublishAsync(partition, OfKey(broker, new string('x', 500_000), expires: true));
        }

        long end = broker.LoopOf(partition).LogEnd.Value;
        await Eventually.TrueAsync(async () => await ExpireAsync(broker) >= end, "retention proceeds");

        Assert.Equal(0, (await broker.Groups.PositionOfAsync()).Lost);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Lag_omits_the_messages_that_compaction_removed()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new TopicSettingsPatch { CleanupPolicy = CleanupPolicy.Compact, SegmentMillis = 1000 }
        );
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        await broker.PublishAsync(partition, Batches.Keyed("x=1", "x=2", "x=3", "y=4"));
        await broker.CleanAsync("orders");

        Assert.Equal(2, (await broker.Groups.PositionOfAsync()).Lag);

        StoredOffset committed = new(partition, Offset.Zero, -1, string.Empty);
        await broker.Groups.CommitAsync(new CommitRequest("kafka", null, [new CommittedPosition(partition, Offset.Zero)]), default);
        GroupId kafka = broker.Metadata.Image.FindGroup("kafka").Require().Id;
        await broker.Metadata.ProposeAsync(
            new AlterOffsetsCommand([new OffsetChange(OffsetChangeKind.Commit, kafka, [committed])]),
            default
        );
        Assert.Equal(2, (await broker.Groups.PositionOfAsync("kafka")).Lag);
    }

    private static async Task<TestBroker> OpenWithAsync(string kind, bool keepsUnsettled)
    {
        TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new TopicSettingsPatch { RetentionMillis = 60_000, KeepUnsettled = keepsUnsettled }
        );
        await broker.GroupAdmin.DeclareAsync(Filtered);
        await new Worker(broker.Groups, "billing", "orders").PollAsync();
        if (kind == "aborted")
        {
            TransactionId begun = (await broker.Transactions.BeginAsync(new BeginRequest("t", null, string.Empty), default))
                .Require()
                .Current;
            ProducerIdentity producer = new(begun.Producer, begun.Epoch);
            await broker.PublishAsync(partition, Batches.Within(producer, 0, "a"));
            (await broker.Transactions.EndAsync(new TransactionReference("t", producer), isCommit: false, default)).Require();
        }
        else
        {
            using RecordBatchBuilder builder = new();
            RecordHeader[] headers = kind switch
            {
                "expired" => [new RecordHeader(RecordTtl.HeaderName, "1"u8.ToArray())],
                "redriven" => [new RecordHeader(TargetedBatch.GroupHeader, "audit"u8.ToArray())],
                _ => [],
            };
            builder.TryAppend(UnixMillis.From(broker.Time), Encoding.UTF8.GetBytes(kind), false, "a"u8, false, headers, int.MaxValue);
            using SharedBuffer built = builder.Build();
            byte[] batch = built.Span.ToArray();
            if (kind == "redriven")
            {
                TargetedBatch.Mark(batch);
            }

            Assert.Equal(default, (await broker.PublishRedrivenAsync(partition, SharedBuffer.CopyOf(batch))).Error);
        }

        broker.Time.Advance(TimeSpan.FromMilliseconds(10));
        if (kind == "purged")
        {
            await PurgeAsync(broker, isDryRun: false);
        }

        return broker;
    }

    private static async Task<long> PurgeAsync(TestBroker broker, bool isDryRun) =>
        Assert.Single((await broker.Purges.PurgeAsync(new PurgeRequest("orders", "billing", isDryRun), default)).Require()).Messages;

    /// <summary>Lets time pass, applies retention and returns the start of the log.</summary>
    private static async Task<long> ExpireAsync(TestBroker broker, TimeSpan? time = null)
    {
        TopicPartition partition = broker.PartitionsOf("orders")[0];
        broker.Time.Advance(time ?? TimeSpan.FromMinutes(2));
        await broker.LoopOf(partition).MaintainAsync();
        return (await broker.OffsetsAsync(partition)).LogStart.Value;
    }

    private static SharedBuffer OfKey(TestBroker broker, string value, bool expires)
    {
        using RecordBatchBuilder builder = new();
        RecordHeader name = RecordHeader.OfText("name", value);
        RecordHeader[] headers = expires ? [name, RecordHeader.OfText(RecordTtl.HeaderName, "5000")] : [name];
        builder.TryAppend(UnixMillis.From(broker.Time), "k"u8, false, Encoding.UTF8.GetBytes(value), false, headers, int.MaxValue);
        return builder.Build();
    }

    private static SharedBuffer Expiring(TestBroker broker, int count)
    {
        using RecordBatchBuilder builder = new();
        for (int i = 0; i < count; i++)
        {
            builder.TryAppend(
                UnixMillis.From(broker.Time),
                default,
                true,
                "a"u8,
                false,
                [new(RecordTtl.HeaderName, "1"u8.ToArray())],
                int.MaxValue
            );
        }

        return builder.Build();
    }
}
