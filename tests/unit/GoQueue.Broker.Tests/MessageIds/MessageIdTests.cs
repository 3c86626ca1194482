using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.MessageIds;

/// <summary>Repeats of messages, recognised by their ids, at one broker.</summary>
public sealed class MessageIdTests
{
    private static readonly ProducerId Producer = new(7);

    [Fact]
    public async Task U2_a_repeat_is_answered_with_the_offset_and_the_time_of_the_first()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        PublishReceipt first = await broker.PublishAsync(partition, Batches.WithIds("a=1"));
        await broker.PublishAsync(partition, Batches.WithIds("b=2"));

        PublishReceipt repeat = await broker.PublishAsync(partition, Batches.WithIds("a=1"));

        Assert.False(first.Find(0).IsDuplicate);
        Assert.Equal(first.Find(0) with { IsDuplicate = true }, repeat.Find(0));
        Assert.True(repeat is { IsOk: true, Replicas: 1, Flushed: true });
        Assert.Equal(["1", "2"], await ValuesAsync(broker, partition));
    }

    [Fact]
    public async Task Only_the_new_messages_of_a_batch_are_stored()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        PublishReceipt first = await broker.PublishAsync(partition, Batches.WithIds("a=1", "b=2"));

        PublishReceipt second = await broker.PublishAsync(partition, Batches.WithIds("c=3", "b=2", "=4", "c=3", "=4"));

        Assert.Equal([false, true, false, true, false], Enumerable.Range(0, 5).Select(i => second.Find(i).IsDuplicate));
        Assert.Equal(first.Find(1).Offset, second.Find(1).Offset);
        Assert.Equal(second.Find(0) with { IsDuplicate = true }, second.Find(3));
        Assert.Equal(["1", "2", "3", "4", "4"], await ValuesAsync(broker, partition));
        List<string> records = await broker.ReadAllAsync(partition);
        Assert.Equal($"{second.Find(4).Offset}=4", records[^1]);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task U3_a_repeat_in_the_same_group_is_answered_when_the_first_is_there()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        broker.Turns.Hold();
        Task<PublishReceipt> first = broker.PublishAsync(partition, Batches.WithIds("a=1"));
        Task<PublishReceipt> repeat = broker.PublishAsync(partition, Batches.WithIds("a=1"));
        broker.Turns.Release();
        Assert.Equal((await first).Find(0) with { IsDuplicate = true }, (await repeat).Find(0));
        Assert.Equal(["1"], await ValuesAsync(broker, partition));
    }

    /// <summary>
    /// The record that begins the window is written before the first message with an id, also when what came before it in the turn was
    /// refused.
    /// </summary>
    [Fact]
    public async Task The_first_id_of_a_topic_may_come_behind_a_refusal()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.From(Producer, 0, 0, "a"));
        broker.Turns.Hold();
        Task<PublishReceipt> refused = broker.PublishAsync(partition, Batches.From(Producer, 0, 7, "gap"));
        Task<PublishReceipt> first = broker.PublishAsync(partition, Batches.WithIds("a=1"));
        broker.Turns.Release();
        Assert.Equal(ErrorCode.OutOfOrderSequence, (await refused).Error.Code);
        Assert.True((await first).IsOk, (await first).Error.ToString());
        Assert.True((await broker.PublishAsync(partition, Batches.WithIds("a=1"))).Find(0).IsDuplicate);
    }

    /// <summary>
    /// An idempotent producer that sends its batch again hears the same; the next batch of it fits, although all its messages were repeats.
    /// </summary>
    [Fact]
    public async Task The_sequence_of_a_producer_goes_on_over_repeats()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        PublishReceipt first = await broker.PublishAsync(partition, Batches.WithIds("a=1", "b=2"));
        PublishReceipt mixed = await broker.PublishAsync(partition, Batches.WithIds(Producer, 0, 0, "a=1", "c=3"));
        PublishReceipt again = await broker.PublishAsync(partition, Batches.WithIds(Producer, 0, 0, "a=1", "c=3"));
        Assert.Equal(first.Find(0).Offset, mixed.Find(0).Offset);
        Assert.Equal([mixed.Find(0), mixed.Find(1)], [again.Find(0), again.Find(1)]);

        Assert.True((await broker.PublishAsync(partition, Batches.WithIds(Producer, 0, 2, "a=1", "b=2"))).Find(1).IsDuplicate);
        Assert.False((await broker.PublishAsync(partition, Batches.WithIds(Producer, 0, 4, "d=4"))).Find(0).IsDuplicate);
        Assert.Equal(["1", "2", "3", "4"], await ValuesAsync(broker, partition));
    }

    [Theory]
    [InlineData(null, 599, true)]
    [InlineData(null, 700, false)]
    [InlineData(86_400_000L, 86_399, true)]
    [InlineData(0L, 0, false)]
    [Trait("Speed", "Slow")]
    public async Task U2_ids_are_remembered_as_long_as_the_topic_says(long? window, int secondsLater, bool isRepeat)
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", new TopicSettingsPatch { DeduplicationWindowMillis = window });
        await broker.PublishAsync(partition, Batches.WithIds("a=1"));
        broker.Time.Advance(TimeSpan.FromSeconds(secondsLater));
        Assert.Equal(isRepeat, (await broker.PublishAsync(partition, Batches.WithIds("a=1"))).Find(0).IsDuplicate);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task U3_ids_outlive_restarts_crashes_and_the_messages()
    {
        await using TestBroker before = TestBroker.Open();
        TopicPartition partition = await before.CreateAsync(
            "orders",
            new TopicSettingsPatch { RetentionMillis = 1000, DeduplicationWindowMillis = 86_400_000 }
        );
        StoredMessage a = (await before.PublishAsync(partition, Batches.WithIds("a=1"))).Find(0);
        before.Time.Advance(TimeSpan.FromMinutes(2));
        await Eventually.TrueAsync(async () => (await before.OffsetsAsync(partition)).LogStart > a.Offset, "the message is gone");
        StoredMessage b = (await before.PublishAsync(partition, Batches.WithIds("b=2"))).Find(0);
        before.Disk.Crash(CrashMode.DropUnflushed);

        await using TestBroker crashed = TestBroker.Open(before.Disk);
        Assert.Equal(a with { IsDuplicate = true }, (await crashed.PublishAsync(partition, Batches.WithIds("a=1"))).Find(0));
        Assert.Equal(b with { IsDuplicate = true }, (await crashed.PublishAsync(partition, Batches.WithIds("b=2"))).Find(0));
        await crashed.DisposeAsync();
        await using TestBroker stopped = TestBroker.Open(crashed.Disk);
        Assert.Equal(a with { IsDuplicate = true }, (await stopped.PublishAsync(partition, Batches.WithIds("a=1"))).Find(0));
    }

    /// <summary>Goal: a repeat of an id that is not in memory any more is found in the files, and a new one is not taken for it.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Ids_beyond_the_memory_are_recognised_also_after_a_restart()
    {
        await using TestBroker before = TestBroker.Open();
        TopicPartition partition = await before.CreateAsync("orders");
        string[] all = [.. Enumerable.Range(0, 140_000).Select(static i => $"id-{i}=x")];
        foreach (string[] part in all.Chunk(5000))
        {
            Assert.Null((await before.PublishAsync(partition, Batches.WithIds(part))).Duplicates);
            before.Time.Advance(TimeSpan.FromSeconds(15));
        }

        await CheckAsync(before);
        await before.DisposeAsync();
        await using TestBroker after = TestBroker.Open(before.Disk);
        await CheckAsync(after);

        async Task CheckAsync(TestBroker broker)
        {
            PublishReceipt repeated = await broker.PublishAsync(partition, Batches.WithIds([.. all.Where(static (_, i) => i % 2003 == 0)]));
            Assert.Equal(Enumerable.Range(0, 70), repeated.Duplicates!.Select(static repeat => repeat.Index));
            Assert.Equal(
                repeated.Duplicates!.Select(static repeat => repeat.Offset).Order(),
                repeated.Duplicates!.Select(static repeat => repeat.Offset)
            );
        }
    }

    /// <summary>A MiB holds 20,000 of these messages, and 60,000 ids are sealed together.</summary>
    [Theory]
    [InlineData(2 << 20, 60_001)]
    [InlineData(1 << 20, 42_001)]
    [Trait("Speed", "Slow")]
    public async Task The_snapshot_of_a_new_segment_waits_until_many_ids_are_sealed_or_the_next_segment_begins(
        int segmentBytes,
        long savedAt
    )
    {
        TestBroker killed = TestBroker.Open();
        TopicPartition partition = await killed.CreateAsync("orders", new TopicSettingsPatch { SegmentBytes = segmentBytes });
        string[] all = [.. Enumerable.Range(0, 60_000).Select(static i => $"id-{i:D5}=0123456789012")];
        foreach (string[] part in all.Chunk(2000))
        {
            Assert.True((await killed.PublishAsync(partition, Batches.WithIds(part))).IsOk);
        }

        await Eventually.TrueAsync(() => Snapshots(killed.Disk.Root).Any(), "a snapshot is written");
        Assert.Equal(savedAt, Snapshots(killed.Disk.Root).Min());
        killed.Disk.Crash(CrashMode.DropUnflushed);

        await using TestBroker broker = TestBroker.Open(killed.Disk);
        Assert.Equal(
            60,
            (await broker.PublishAsync(partition, Batches.WithIds([.. all.Where(static (_, i) => i % 1000 == 0)]))).Duplicates!.Length
        );

        static IEnumerable<long> Snapshots(ILogDirectory folder) =>
            folder
                .List()
                .SelectMany(entry =>
                    entry.IsDirectory ? Snapshots(folder.Subdirectory(entry.Name))
                    : entry.Name.EndsWith(".state", StringComparison.Ordinal)
                        ? [long.Parse(entry.Name.Split('.')[0], System.Globalization.CultureInfo.InvariantCulture)]
                    : []
                );
    }

    [Fact]
    public async Task A_full_disk_takes_no_message_and_remembers_none()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await broker.PublishAsync(partition, Batches.WithIds("a=1"));
        broker.Disk.Capacity = 1;
        PublishReceipt refused = await broker.PublishAsync(partition, Batches.WithIds($"b={new string('x', 500_000)}"));
        Assert.Equal(ErrorCode.DiskFull, refused.Error.Code);
        broker.Disk.Capacity = long.MaxValue;
        Assert.False((await broker.PublishAsync(partition, Batches.WithIds("b=2"))).Find(0).IsDuplicate);
        Assert.True((await broker.PublishAsync(partition, Batches.WithIds("a=1"))).Find(0).IsDuplicate);
    }

    [Fact]
    public async Task Bad_ids_are_refused()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        PublishReceipt refused = await broker.PublishAsync(partition, Batches.WithIds($"{new string('i', 10_000)}=1"));
        Assert.Equal(ErrorCode.InvalidArgument, refused.Error.Code);
        Assert.Contains("10000 bytes; the limit is 255", refused.Error.Detail);
        Assert.Equal(
            ErrorCode.InvalidConfiguration,
            (
                await broker.Topics.CreateAsync(
                    new CreateTopic("late", 1, new TopicSettingsPatch { DeduplicationWindowMillis = 31L * 86_400_000 }),
                    default
                )
            )
                .Error
                .Code
        );
    }

    /// <summary>Behind the record that begins the window.</summary>
    private static async Task<IEnumerable<string>> ValuesAsync(TestBroker broker, TopicPartition partition) =>
        (await broker.ReadAllAsync(partition, from: 1)).Select(static record => record[(record.IndexOf('=') + 1)..]);
}
