using System.Text;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Tests;

/// <summary>The effects of the compaction and timestamp settings. The tests run each maintenance round themselves.</summary>
public sealed class LogSettingsTests
{
    private const long Minute = 60_000;

    private static readonly TopicSettingsPatch Compacted = new()
    {
        CleanupPolicy = CleanupPolicy.Compact,
        SegmentMillis = Minute,
        MinCleanableDirtyRatio = 0,
    };

    [Fact]
    public async Task A_message_is_not_compacted_before_the_minimum_lag()
    {
        await using TestBroker broker = Open();
        TopicPartition partition = await broker.CreateAsync("users", Compacted with { MinCompactionLagMillis = 10 * Minute });
        await broker.PublishAsync(partition, Batch("a", "old"));
        await broker.PublishAsync(partition, Batch("a", "new"));

        Assert.Equal(["0=old", "1=new"], await MaintainAsync(broker, partition, minutes: 9));
        Assert.Equal(["1=new"], await MaintainAsync(broker, partition, minutes: 1));
    }

    [Theory]
    [InlineData(Minute)]
    [InlineData(1000 * Minute)]
    public async Task The_maximum_lag_overrides_the_dirty_ratio_and_the_segment_age(long segmentMillis)
    {
        await using TestBroker broker = Open();
        TopicPartition partition = await broker.CreateAsync(
            "users",
            Compacted with
            {
                SegmentMillis = segmentMillis,
                MinCleanableDirtyRatio = 0.9,
                MaxCompactionLagMillis = 10 * Minute,
            }
        );
        await broker.PublishAsync(partition, Batch("a", "old"));
        await MaintainAsync(broker, partition, minutes: 10);
        await broker.PublishAsync(partition, Batch("a", "new"));

        Assert.Equal(["0=old", "1=new"], await MaintainAsync(broker, partition, minutes: 9));
        Assert.Equal(["1=new"], await MaintainAsync(broker, partition, minutes: 1));
    }

    [Theory]
    [InlineData(10 * Minute, 0)]
    [InlineData(-1, 1)]
    public async Task A_tombstone_is_kept_for_the_delete_retention(long retention, int remaining)
    {
        await using TestBroker broker = Open();
        TopicPartition partition = await broker.CreateAsync("users", Compacted with { DeleteRetentionMillis = retention });
        await broker.PublishAsync(partition, Batch("a", "old"));
        await broker.PublishAsync(partition, Batch("a", null));

        Assert.Single(await MaintainAsync(broker, partition, minutes: 1));
        Assert.Single(await MaintainAsync(broker, partition, minutes: 9));
        Assert.Equal(remaining, (await MaintainAsync(broker, partition, minutes: 1)).Count);
    }

    [Fact]
    public async Task A_read_reaches_the_end_offset_after_the_last_message_is_compacted()
    {
        await using TestBroker broker = Open();
        TopicPartition partition = await broker.CreateAsync("users", Compacted with { DeleteRetentionMillis = Minute });
        await broker.PublishAsync(partition, Batch("a", "old"));
        await broker.PublishAsync(partition, Batch("a", null));
        await MaintainAsync(broker, partition, minutes: 1);
        Assert.Empty(await MaintainAsync(broker, partition, minutes: 2));

        using FetchResult read = await broker.Partitions.FetchAsync(new(partition, new Offset(1), 1 << 20, TimeSpan.Zero), default);
        Assert.Equal(new Offset(2), read.NextOffset);
    }

    [Theory]
    [InlineData(CleanupPolicy.CompactDelete, 1, false)]
    [InlineData(CleanupPolicy.Compact, 1, true)]
    [InlineData(CleanupPolicy.None, 2, true)]
    public async Task The_policy_selects_compaction_and_retention_while_messages_keep_arriving(
        CleanupPolicy policy,
        int versions,
        bool isKept
    )
    {
        await using TestBroker broker = Open();
        TopicPartition partition = await broker.CreateAsync(
            "users",
            Compacted with
            {
                CleanupPolicy = policy,
                RetentionMillis = 8 * Minute,
            }
        );
        await broker.PublishAsync(partition, Batch("a", "old"));
        await broker.PublishAsync(partition, Batch("a", "new"));
        List<string> messages = await MaintainAsync(broker, partition, minutes: 1);
        Assert.Equal(versions, messages.Count);

        for (int i = 0; i < 11; i++)
        {
            await broker.PublishAsync(partition, Batch("b", "later"));
            messages = await MaintainAsync(broker, partition, minutes: 1);
        }

        Assert.Equal(isKept, messages.Contains("1=new"));
        Assert.Equal("12=later", messages[^1]);
    }

    [Theory]
    [InlineData(-101, false)]
    [InlineData(-100, true)]
    [InlineData(10, true)]
    [InlineData(11, false)]
    public async Task Past_and_future_timestamps_have_separate_limits(long difference, bool isAccepted)
    {
        await using TestBroker broker = Open();
        TopicPartition partition = await broker.CreateAsync(
            "users",
            new() { TimestampBeforeMaxMillis = 100, TimestampAfterMaxMillis = 10 }
        );
        UnixMillis timestamp = new(UnixMillis.From(broker.Time).Value + difference);

        Assert.Equal(isAccepted, (await broker.PublishAsync(partition, Batch("a", "value", timestamp))).IsOk);
    }

    private static TestBroker Open() =>
        TestBroker.Open(configure: static options => options with { MaintenanceInterval = TimeSpan.FromDays(1) });

    private static SharedBuffer Batch(string key, string? value, UnixMillis? timestamp = null)
    {
        using RecordBatchBuilder builder = new();
        byte[] bytes = Encoding.UTF8.GetBytes(value ?? string.Empty);
        Assert.True(
            builder.TryAppend(timestamp ?? Batches.Time, Encoding.UTF8.GetBytes(key), false, bytes, value is null, [], int.MaxValue)
        );
        return builder.Build(ProducerId.None, -1, -1);
    }

    /// <summary>Advances the clock, runs retention and compaction, and returns the remaining messages.</summary>
    private static async Task<List<string>> MaintainAsync(TestBroker broker, TopicPartition partition, int minutes)
    {
        broker.Time.Advance(TimeSpan.FromMinutes(minutes));
        PartitionLoop loop = broker.LoopOf(partition);
        await loop.MaintainAsync();
        if (loop.Topic.CleanupPolicy.Compacts())
        {
            await loop.Maintenance.CompactAsync(loop.Topic, long.MaxValue, CancellationToken.None);
        }

        return await broker.ReadAllAsync(partition, (await broker.OffsetsAsync(partition)).LogStart.Value);
    }
}
