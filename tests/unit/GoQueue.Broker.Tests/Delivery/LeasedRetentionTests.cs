using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Tests.Tiering;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>Retention never deletes a message that may still need a dead letter, and no consumer can hold it back indefinitely.</summary>
[Trait("Speed", "Slow")]
public sealed class LeasedRetentionTests
{
    private static readonly TimeSpan Long = TimeSpan.FromHours(12);
    private static readonly TopicSettingsPatch Source = new() { RetentionMillis = 60_000 };

    [Fact]
    public async Task A_leased_message_outlasts_retention_a_rejected_dead_letter_and_a_restart()
    {
        VirtualDisk disk = new();
        await using (TestBroker first = TestBroker.Open(disk))
        {
            await first.PublishAsync(await first.CreateAsync("orders", Source), Batches.Of("a"));
            await first.CreateAsync("orders.dlq", new TopicSettingsPatch { SchemaValidation = SchemaValidation.Enforce });
            Worker worker = new(first.Groups, "billing", "orders");
            IReadOnlyList<Delivered> leased = await worker.PollAsync(visibility: Long);

            Assert.Equal(0, await ExpireAsync(first, TimeSpan.FromMinutes(2)));
            Assert.Equal([ErrorCode.SchemaMismatch], await worker.SettleAsync(Settlement.Reject, leased));
        }

        await using TestBroker broker = TestBroker.Open(disk);
        await broker.Topics.AlterAsync("orders.dlq", new TopicSettingsPatch { SchemaValidation = SchemaValidation.Off }, null, default);
        broker.Time.Advance(TimeSpan.FromMinutes(4));
        await UntilDeletedAsync(broker, 1);

        Assert.Equal("a", await DeadLettersAsync(broker));
        Assert.Equal(0, (await broker.Groups.PositionOfAsync()).Lost);
    }

    [Fact]
    public async Task A_new_leader_keeps_the_message_of_a_durable_lease()
    {
        VirtualDisk disk = new();
        IReadOnlyList<Delivered> leased;
        await using (TestBroker first = TestBroker.Open(disk))
        {
            await first.PublishAsync(await first.CreateAsync("orders", Source), Batches.Of("a"));
            await first.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { DurableLeases = true });
            leased = await new Worker(first.Groups, "billing", "orders").PollAsync(visibility: Long);
        }

        await using TestBroker broker = TestBroker.Open(disk);
        Assert.Equal(0, await ExpireAsync(broker, TimeSpan.FromMinutes(2)));

        Assert.Equal([ErrorCode.None], await new Worker(broker.Groups, "billing", "orders").SettleAsync(Settlement.Reject, leased));
        Assert.Equal("a", await DeadLettersAsync(broker));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(GroupOrder.Key)]
    public async Task A_slow_consumer_does_not_lease_the_messages_that_retention_waits_to_delete(GroupOrder? order)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", Source);
        await broker.PublishAsync(partition, Batches.Keyed("a=1", "b=2", "c=3"));
        Worker worker = new(broker.Groups, "billing", "orders", order: order);
        IReadOnlyList<Delivered> leased = await worker.PollAsync(max: 1, visibility: Long);
        Assert.Equal(0, await ExpireAsync(broker, TimeSpan.FromMinutes(2)));

        Assert.Empty(await worker.PollAsync());
        Assert.Equal([ErrorCode.None], await worker.AckAsync(leased));

        await UntilDeletedAsync(broker, 3);
        Assert.Equal(2, (await broker.Groups.PositionOfAsync()).Lost);
    }

    [Fact]
    public async Task A_lease_that_is_extended_indefinitely_ends_in_a_dead_letter()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders", Source), Batches.Of("a"));
        await broker.CreateAsync("orders.dlq");
        Worker worker = new(broker.Groups, "billing", "orders");
        IReadOnlyList<Delivered> leased = await worker.PollAsync(visibility: Long);
        Assert.Equal(0, await ExpireAsync(broker, TimeSpan.FromHours(11)));
        Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Extend, leased, Long));

        broker.Time.Advance(TimeSpan.FromHours(2));
        await UntilDeletedAsync(broker, 1);

        Assert.Equal("a", await DeadLettersAsync(broker));
        Assert.Equal([ErrorCode.LeaseExpired], await worker.AckAsync(leased));
    }

    [Fact]
    public async Task The_lease_of_one_group_does_not_hide_an_expired_message_from_another()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", Source with { DeadLetterExpired = true });
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { DeadLetter = false }, name: "audit");
        PublishReceipt published = await broker.PublishAsync(partition, Message(broker, "a", ttlMillis: 5000));
        Assert.Single(await new Worker(broker.Groups, "audit", "orders").PollAsync(visibility: Long));

        broker.Time.Advance(TimeSpan.FromMinutes(2));
        await UntilDeletedAsync(broker, published.BaseOffset.Next.Value); // the declarations use the first offsets

        Assert.Equal("a", await DeadLettersAsync(broker));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(GroupOrder.Key)]
    public async Task Expired_messages_in_the_object_store_are_dead_lettered_before_retention_deletes_them(GroupOrder? order)
    {
        await using TieredTopic topic = await TieredTopic.CreateAsync(
            TieredTopic.Settings with
            {
                RetentionMillis = 3_600_000,
                DeadLetterExpired = true,
            }
        );
        TestBroker broker = topic.Broker;
        await broker.CreateAsync("orders.dlq");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders, order: order);
        for (int i = 0; i < 3; i++)
        {
            await topic.PublishAsync(Message(broker, "live".PadRight(900, '.'), ttlMillis: null));
            await topic.PublishAsync(Message(broker, $"expired{i}", ttlMillis: 5000));
        }

        long end = topic.Loop.LogEnd.Value;
        await topic.EvictAsync();
        broker.Time.Advance(TimeSpan.FromHours(2));
        await UntilDeletedAsync(broker, end);

        Assert.Equal("expired0 expired1 expired2", await DeadLettersAsync(broker));
        Assert.Equal(3, (await broker.Groups.PositionOfAsync()).Lost);
    }

    private static SharedBuffer Message(TestBroker broker, string value, int? ttlMillis)
    {
        using RecordBatchBuilder builder = new();
        RecordHeader[] headers = ttlMillis is null ? [] : [RecordHeader.OfText(RecordTtl.HeaderName, $"{ttlMillis}")];
        builder.TryAppend(
            UnixMillis.From(broker.Time),
            "k"u8,
            false,
            System.Text.Encoding.UTF8.GetBytes(value),
            false,
            headers,
            int.MaxValue
        );
        return builder.Build();
    }

    private static async Task<string> DeadLettersAsync(TestBroker broker)
    {
        // The commit marker can reach the source partition before it reaches the dead-letter topic.
        TopicPartition deadLetters = broker.PartitionsOf("orders.dlq")[0];
        await Eventually.TrueAsync(
            async () => await broker.OffsetsAsync(deadLetters) is var range && range.LastStable == range.HighWatermark,
            "no transaction is open in the dead-letter topic"
        );
        return await new Worker(broker.Groups, "inspection", "orders.dlq").PollValuesAsync();
    }

    private static Task UntilDeletedAsync(TestBroker broker, long end) =>
        Eventually.TrueAsync(async () => await ExpireAsync(broker, TimeSpan.FromMilliseconds(100)) >= end, "retention proceeds");

    /// <summary>Lets time pass, applies retention and returns the start of the log.</summary>
    private static async Task<long> ExpireAsync(TestBroker broker, TimeSpan time)
    {
        TopicPartition partition = broker.PartitionsOf("orders")[0];
        broker.Time.Advance(time);
        await broker.LoopOf(partition).MaintainAsync();
        return (await broker.OffsetsAsync(partition)).LogStart.Value;
    }
}
