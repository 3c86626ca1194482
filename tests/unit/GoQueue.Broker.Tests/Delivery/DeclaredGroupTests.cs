using System.Buffers;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>The start position and the delivery settings of declared groups.</summary>
public sealed class DeclaredGroupTests
{
    [Fact]
    public async Task The_latest_offset_is_fixed_at_creation_and_later_topics_are_read_from_the_beginning()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition first = await broker.CreateAsync("orders-eu", partitions: 2);
        await broker.PublishAsync(first, Batches.Of("old"));
        await broker.GroupAdmin.DeclareAsync(new GroupSettings { Topics = ["orders-*"] }, GroupStart.Latest);

        await broker.PublishAsync(first, Batches.Of("a"));
        await broker.PublishAsync(first with { Partition = new PartitionIndex(1) }, Batches.Of("b"));
        await broker.PublishAsync(await broker.CreateAsync("orders-us"), Batches.Of("c"));

        Assert.Equal(3, (await broker.Groups.DescribeAsync("billing", CancellationToken.None)).Value.Partitions.Sum(one => one.Lag));
        Assert.Equal("a b c", await new Worker(broker.Groups, "billing", "orders-*").PollValuesAsync());
    }

    [Fact]
    public async Task A_group_created_by_a_join_also_has_a_fixed_start()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders-eu");
        await broker.PublishAsync(partition, Batches.Of("old"));
        JoinRequest join = new("billing", ["orders-*"], GroupType.Shared, null, null, "host") { Start = GroupStart.Latest };
        Assert.True((await broker.Groups.JoinAsync(join, CancellationToken.None)).IsOk);

        broker.Time.Advance(TimeSpan.FromMilliseconds(1));
        await broker.PublishAsync(partition, Batches.Of("a"));
        await broker.PublishAsync(await broker.CreateAsync("orders-us"), Batches.Of("b"));

        Assert.Equal("a b", await new Worker(broker.Groups, "billing", "orders-*").PollValuesAsync());
    }

    [Fact]
    public async Task Declaring_keeps_the_offsets_of_an_existing_group_and_a_repeat_writes_nothing()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of("a", "b"));
        Worker worker = new(broker.Groups, "billing", "orders");
        await worker.AckAsync(await worker.PollAsync(max: 1));

        GroupImage declared = await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders, GroupStart.Latest);
        GroupImage again = await broker.GroupAdmin.DeclareAsync(new GroupSettings { Topics = ["orders", "orders"] });

        Assert.Equal(declared.Version, again.Version);
        Assert.Equal("b", await worker.PollValuesAsync());
    }

    [Fact]
    public async Task A_message_follows_the_retry_schedule_into_the_dead_letter_topic_of_the_group()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders", new TopicSettingsPatch { MaxAttempts = 1 }), Batches.Of("a"));
        int[] delays = [5000, 120_000];
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { RetryScheduleMillis = delays, DeadLetterTopic = "own.dlq" });
        Worker worker = new(broker.Groups, "billing", "orders");

        foreach (int delay in delays)
        {
            Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Return, await worker.PollAsync()));
            broker.Time.Advance(TimeSpan.FromMilliseconds(delay - 1));
            Assert.Empty(await worker.PollAsync());
            broker.Time.Advance(TimeSpan.FromMilliseconds(1));
        }

        Assert.Equal([ErrorCode.None], await worker.SettleAsync(Settlement.Return, await worker.PollAsync()));
        Assert.Equal("a", (await new Worker(broker.Groups, "inspect", "own.dlq").NextAsync(TimeSpan.FromMinutes(1))).Value);
        Assert.False(broker.Metadata.Image.TryGetTopic("orders.dlq", out _));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task The_visibility_timeout_applies_only_to_its_group()
    {
        await using TestBroker broker = TestBroker.Open();
        await broker.PublishAsync(await broker.CreateAsync("orders"), Batches.Of("a"));
        await broker.GroupAdmin.DeclareAsync(DeclaredGroups.OfOrders with { VisibilityMillis = 2000 });
        Worker declared = new(broker.Groups, "billing", "orders");
        Worker other = new(broker.Groups, "audit", "orders");
        (IReadOnlyList<Delivered> mine, IReadOnlyList<Delivered> theirs) = (await declared.PollAsync(), await other.PollAsync());

        broker.Time.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal([ErrorCode.LeaseExpired], await declared.AckAsync(mine));
        Assert.Equal([ErrorCode.None], await other.AckAsync(theirs));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task All_settings_survive_a_restart_and_a_snapshot()
    {
        GroupSettings settings = DeclaredGroups.OfOrders with
        {
            StartTime = new UnixMillis(7),
            VisibilityMillis = 1,
            MaxAttempts = 2,
            RetryScheduleMillis = [0, 3],
            DeadLetter = true,
            DeadLetterTopic = "own.dlq",
            DurableLeases = true,
            ExpiresWhenIdle = true,
            Properties = GroupSettings.Empty.Properties.Add("b", "1").Add("a", ""),
        };
        VirtualDisk disk = new();
        await using (TestBroker before = TestBroker.Open(disk))
        {
            await before.CreateAsync("orders");
            await before.GroupAdmin.DeclareAsync(settings);
        }

        await using TestBroker broker = TestBroker.Open(disk);
        ArrayBufferWriter<byte> snapshot = new();
        MetadataState.WriteImage(broker.Metadata.Image, snapshot);
        Assert.Equivalent(settings, MetadataState.ReadSnapshot(snapshot.WrittenSpan).Value.Image.FindGroup("billing").Value.Settings);
    }
}
