using GoQueue.Broker.Groups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>What a group's limits, filter, key order and dead letters remember.</summary>
public sealed class DeliveryStateTests
{
    private static readonly DeliveryRate Hourly = new(1, 3_600_000);
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_slow_rate_survives_a_restart(bool isPerKey)
    {
        VirtualDisk disk = new();
        await using (TestBroker before = TestBroker.Open(disk))
        {
            await before.PublishAsync(await before.CreateAsync("orders"), Batches.Keyed("x=1", "x=2"));
            await before.GroupAdmin.DeclareAsync(
                DeclaredGroups.OfOrders with
                {
                    Rate = isPerKey ? null : Hourly,
                    KeyRate = isPerKey ? Hourly : null,
                }
            );
            Worker first = new(before.Groups, "billing", "orders");
            await first.AckAsync(Assert.Single(await first.PollAsync()));
        }

        await using TestBroker broker = TestBroker.Open(disk);
        Worker worker = new(broker.Groups, "billing", "orders");
        Assert.Empty(await worker.PollAsync());
        broker.Time.Advance(TimeSpan.FromHours(1));
        Assert.Equal("2", (await worker.NextAsync(Long)).Value);
    }

    [Fact]
    public async Task Keys_with_the_same_partitioning_hash_have_separate_limits()
    {
        Assert.Equal(Murmur3.Hash("customer-79015"u8), Murmur3.Hash("customer-100582"u8));
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Keyed("customer-79015=a", "customer-100582=b"));
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { KeyRate = Hourly });

        Assert.Equal("a b", await new Worker(broker.Groups, "billing", "orders").PollValuesAsync());
    }

    [Fact]
    public async Task The_last_nack_of_a_message_releases_the_later_messages_of_its_key()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", new TopicSettingsPatch { MaxAttempts = 1 });
        await broker.PublishAsync(partition, Batches.Keyed("x=1", "x=2"));
        Worker worker = new(broker.Groups, "billing", "orders", order: GroupOrder.Key);
        IReadOnlyList<Delivered> jobs = await worker.PollAsync();

        await broker.WhileTimePassesAsync(() => worker.SettleAsync(Settlement.Return, [jobs[0]]));

        Assert.Equal("2", (await worker.NextAsync(Long)).Value);
    }

    [Fact]
    public async Task A_message_that_was_skipped_before_a_filter_change_is_marked()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Filter = "key == 'x'" });
        Offset first = (await broker.PublishAsync(partition, Batches.Keyed("y=0", "x=1"))).BaseOffset;
        Worker worker = new(broker.Groups, "billing", "orders");
        await worker.AckAsync(await worker.PollAsync());
        Assert.Equal((true, false), await ExplainAsync(0));

        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Filter = "key == 'y'" });

        Assert.Equal((false, true), await ExplainAsync(0));
        Assert.Equal((false, true), await ExplainAsync(1));

        async Task<(bool, bool)> ExplainAsync(long offset)
        {
            Result<GroupMessages> found = await broker.Groups.DescribeMessagesAsync(
                "billing",
                partition,
                first + offset,
                first + offset + 1,
                default
            );
            return (found.Require().IsFiltered, found.Value.IsBeforeFilterChange);
        }
    }

    [Fact]
    public async Task A_redrive_passes_the_filter_and_its_record_cannot_be_deleted()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Keyed("x=a"));
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders);
        Worker worker = new(broker.Groups, "billing", "orders");
        await broker.WhileTimePassesAsync(async () => await worker.SettleAsync(Settlement.Reject, await worker.PollAsync()));
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { Filter = "key == 'y'" });

        await broker.RunRedriveAsync("orders.dlq");

        Assert.Equal("a", await worker.PollValuesAsync());
        Assert.Equal(ErrorCode.PreconditionFailed, (await broker.Groups.DeleteAsync("orders.dlq", default)).Code);
    }

    [Fact]
    public async Task The_dead_letters_of_a_work_queue_outlive_its_retention()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new TopicSettingsPatch { RetentionMillis = 1000, KeepUnsettled = true }
        );
        await broker.PublishAsync(partition, Batches.Of("a"));
        Worker worker = new(broker.Groups, "billing", "orders");
        await broker.WhileTimePassesAsync(async () => await worker.SettleAsync(Settlement.Reject, await worker.PollAsync()));

        await broker.CleanAsync("orders.dlq");

        Assert.Equal("a", await new Worker(broker.Groups, "inspection", "orders.dlq").PollValuesAsync());
    }
}
