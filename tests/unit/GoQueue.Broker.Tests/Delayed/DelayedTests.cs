using GoQueue.Broker.Delayed;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delayed;

/// <summary>Delayed messages on one broker, with the clock in the test's hand.</summary>
public sealed class DelayedTests
{
    [Fact]
    public async Task Delayed_messages_beyond_the_pool_move_to_files_and_are_delivered_in_order_after_a_restart()
    {
        TestBroker before = TestBroker.Open(memory: StateMemoryTests.SmallPools());
        TopicPartition partition = await before.CreateAsync("orders");
        string[] values = [.. Enumerable.Range(0, 500).Select(static i => $"job-{i}")];
        foreach (string[] some in values.Chunk(50))
        {
            Assert.True((await ScheduleAsync(before, partition, 1000, some)).IsOk);
        }

        Assert.InRange((await before.LoopOf(partition).InspectAsync(static state => state.UnsealedBytes)).Require(), 0, 32 << 10);
        await before.DisposeAsync();
        await using TestBroker after = TestBroker.Open(before.Disk, now: before.Time.GetUtcNow().AddSeconds(2));

        await after.WhileTimePassesAsync(() =>
            Eventually.TrueAsync(async () => (await ReadAsync(after, partition)).Count >= 500, "all are due")
        );
        Assert.Equal(values, (await ReadAsync(after, partition)).Select(static message => message.Split('=')[1]));
    }

    [Fact]
    public async Task A_delayed_message_is_invisible_until_it_is_due_and_then_there_once_for_every_reader()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        PublishReceipt receipt = await ScheduleAsync(broker, partition, 15_000, "later");
        Assert.True(receipt is { IsOk: true, Flushed: true }, receipt.Error.ToString());
        await broker.PublishAsync(partition, Batches.Of("now"));
        Worker worker = new(broker.Groups, "billing", "orders");

        broker.Time.Advance(TimeSpan.FromMilliseconds(14_999));
        Assert.Equal(["1=now"], await ReadAsync(broker, partition));
        Assert.Equal(1, (await ListAsync(broker, partition)).Count);

        broker.Time.Advance(TimeSpan.FromMilliseconds(1));
        await Eventually.TrueAsync(async () => (await ReadAsync(broker, partition)).Count == 2, "the message is visible");

        Assert.Equal(["1=now", "2=later"], await ReadAsync(broker, partition));
        Assert.Equal(["now", "later"], (await worker.PollAsync()).Select(static message => message.Value));
        broker.Time.Advance(TimeSpan.FromMinutes(10));
        Assert.Equal(2, (await ReadAsync(broker, partition)).Count);
        Assert.Equal(0, (await ListAsync(broker, partition)).Count);
    }

    [Fact]
    public async Task Time_that_passes_before_the_sleep_begins_is_not_slept_again()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        broker.Time.BeforeTimer = sleep =>
        {
            if (sleep == TimeSpan.FromMilliseconds(77))
            {
                broker.Time.BeforeTimer = null;
                broker.Time.Advance(sleep);
            }
        };

        Assert.True((await ScheduleAsync(broker, partition, 77, "later")).IsOk);

        await Eventually.TrueAsync(async () => (await ReadAsync(broker, partition)).Count == 1, "the message is visible");
    }

    /// <summary>The broker reads the second message ahead together with the first, before the third exists.</summary>
    [Fact]
    public async Task A_message_that_is_published_between_two_others_comes_without_a_further_one()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await ScheduleAsync(broker, partition, 1000, "first");
        await ScheduleAsync(broker, partition, 1500, "next");
        broker.Time.Advance(TimeSpan.FromMilliseconds(1000));
        await Eventually.TrueAsync(async () => (await ReadAsync(broker, partition)).Count == 1, "the first is visible");
        await ScheduleAsync(broker, partition, 5000, "between");
        broker.Time.Advance(TimeSpan.FromMilliseconds(500));
        await Eventually.TrueAsync(async () => (await ReadAsync(broker, partition)).Count == 2, "the next is visible");

        broker.Time.Advance(TimeSpan.FromMilliseconds(4500));
        await Eventually.TrueAsync(async () => (await ReadAsync(broker, partition)).Count == 3, "the one between is visible");
    }

    [Fact]
    public async Task All_that_waits_in_a_partition_can_be_read_page_by_page()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await ScheduleAsync(broker, partition, 2000, "a", "b", "c");
        await ScheduleAsync(broker, partition, 1000, "d");
        List<Offset> found = [];
        (UnixMillis after, Offset last) = (new UnixMillis(0), new Offset(0));
        while ((await broker.Delayed.ListAsync(partition, after, last, 2, default)).Value.Messages is { Count: > 0 } page)
        {
            found.AddRange(page.Select(static message => message.Offset));
            (after, last) = (page[^1].DeliverAt, page[^1].Offset);
        }

        Assert.Equal([3, 0, 1, 2], found.Select(static offset => offset.Value));
    }

    /// <summary>The broker is killed before the message is due, and nobody is there when it is.</summary>
    [Fact]
    public async Task A_message_that_was_due_while_the_broker_was_down_comes_at_once_and_once()
    {
        VirtualDisk disk = new();
        TestBroker killed = TestBroker.Open(disk);
        TopicPartition partition = await killed.CreateAsync("orders");
        await ScheduleAsync(killed, partition, 15_000, "later");
        killed.Time.Advance(TimeSpan.FromSeconds(10));
        disk.Crash(CrashMode.DropUnflushed);

        await using TestBroker broker = TestBroker.Open(disk);
        broker.Time.Advance(TimeSpan.FromSeconds(30));
        await Eventually.TrueAsync(async () => (await ReadAsync(broker, partition)).Count > 0, "the message is visible");

        Assert.Equal(["1=later"], await ReadAsync(broker, partition));
        Assert.Equal(["later"], (await new Worker(broker.Groups, "billing", "orders").PollAsync()).Select(static message => message.Value));
    }

    /// <summary>However short the messages are: what bounds it is their number, not the length of the log.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_restart_folds_a_bounded_number_of_delayed_messages_again()
    {
        VirtualDisk disk = new();
        TestBroker killed = TestBroker.Open(disk);
        TopicPartition partition = await killed.CreateAsync("orders");
        string[] values = [.. Enumerable.Repeat("x", 10_000)];
        for (int i = 0; i <= PartitionFold.MaxUnsavedRecords; i += values.Length)
        {
            Assert.True((await ScheduleAsync(killed, partition, 15_000, values)).IsOk);
        }

        await Eventually.TrueAsync(() => HasSnapshot(disk.Root), "a snapshot is written");
        disk.Crash(CrashMode.DropUnflushed);

        await using TestBroker broker = TestBroker.Open(disk);
        await Eventually.TrueAsync(
            async () => (await broker.OffsetsAsync(partition)).HighWatermark.Value > PartitionFold.MaxUnsavedRecords,
            "it is open"
        );
        Result<long> folded = await broker.LoopOf(partition).InspectAsync(static state => state.AppliedRecords);
        Assert.InRange(folded.Value, 0, 2 * values.Length);

        static bool HasSnapshot(ILogDirectory folder) =>
            folder
                .List()
                .Any(entry =>
                    entry.IsDirectory
                        ? HasSnapshot(folder.Subdirectory(entry.Name))
                        : entry.Name.EndsWith(".state", StringComparison.Ordinal)
                );
    }

    [Fact]
    public async Task Messages_come_by_due_time_and_those_of_one_time_in_the_order_of_their_publishing()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await ScheduleAsync(broker, partition, 2000, "c", "d");
        await ScheduleAsync(broker, partition, 1000, "a");
        await ScheduleAsync(broker, partition, 2000, "e");
        await ScheduleAsync(broker, partition, 1500, "b");

        broker.Time.Advance(TimeSpan.FromMinutes(1));
        await Eventually.TrueAsync(async () => (await ReadAsync(broker, partition)).Count == 5, "all are visible");

        Assert.Equal(["a", "b", "c", "d", "e"], (await ReadAsync(broker, partition)).Select(static record => record.Split('=')[1]));
    }

    /// <summary>
    /// Goal: one message waits under a schedule key, whoever publishes at the same time and wherever the old one lies. Method: more than
    /// fits into the memory between the first and the last.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task DL5_a_schedule_key_names_one_message()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        TopicImage topic = broker.Topics.List().Single();
        await PublishAsync("first");
        await ScheduleAsync(broker, partition, 3_600_000, [.. Enumerable.Range(0, 40).Select(static i => $"{i}{new string('p', 60_000)}")]);
        Assert.Equal("first", ValueOf((await broker.Delayed.FindAsync(topic, "reminder", default)).Value.Batch.Span));
        await Task.WhenAll(Enumerable.Range(0, 20).Select(i => PublishAsync($"{i}")));

        Assert.Equal(41, (await ListAsync(broker, partition)).Count);
        Assert.Equal(
            ErrorCode.None,
            (
                await broker.Delayed.ChangeAsync(
                    topic,
                    "reminder",
                    (at, offset) => broker.Delayed.MoveAsync(at, offset, After(broker, 2000), default),
                    default
                )
            ).Code
        );
        broker.Time.Advance(TimeSpan.FromSeconds(5));
        await Eventually.TrueAsync(async () => (await ReadAsync(broker, partition)).Count == 1, "it is visible");
        Assert.Equal(ErrorCode.AlreadyDelivered, (await broker.Delayed.FindAsync(topic, "reminder", default)).Error.Code);
        Assert.Equal(ErrorCode.InvalidArgument, (await broker.Delayed.FindAsync(topic, "a/b", default)).Error.Code);

        await PublishAsync("again");
        Assert.Equal(
            ErrorCode.None,
            (
                await broker.Delayed.ChangeAsync(
                    topic,
                    "reminder",
                    (at, offset) => broker.Delayed.CancelAsync(at, offset, default),
                    default
                )
            ).Code
        );
        Assert.Equal(40, (await ListAsync(broker, partition)).Count);

        async Task PublishAsync(string value)
        {
            using RecordBatchBuilder builder = new();
            builder.TryAppend(
                UnixMillis.From(broker.Time),
                default,
                keyIsNull: true,
                System.Text.Encoding.UTF8.GetBytes(value),
                valueIsNull: false,
                [RecordHeader.OfText(DelayHeaders.ScheduleKey, "reminder")],
                int.MaxValue
            );
            using SharedBuffer batch = builder.Build();
            Assert.True(
                (await broker.Delayed.ScheduleAsync(partition, [new DelayedMessage(After(broker, 7_200_000), batch.Span.ToArray())])).IsOk
            );
        }
    }

    private static string ValueOf(ReadOnlySpan<byte> batch)
    {
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        foreach (Core.Records.Record record in reader)
        {
            return System.Text.Encoding.UTF8.GetString(record.Value);
        }

        return string.Empty;
    }

    [Fact]
    public async Task A_message_is_cancelled_or_moved_until_it_is_delivered()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        Offset first = (await ScheduleAsync(broker, partition, 1000, "cancelled", "moved", "kept")).BaseOffset;

        Assert.Equal(ErrorCode.None, (await broker.Delayed.CancelAsync(partition, first, default)).Code);
        Assert.Equal(ErrorCode.None, (await broker.Delayed.CancelAsync(partition, first, default)).Code); // its answer may have been lost
        Assert.Equal(ErrorCode.None, (await broker.Delayed.MoveAsync(partition, first + 1, After(broker, 5000), default)).Code);
        Assert.Equal(After(broker, 5000), (await broker.Delayed.GetAsync(partition, first + 1, default)).Value.DeliverAt);

        broker.Time.Advance(TimeSpan.FromSeconds(2));
        await Eventually.TrueAsync(async () => (await ReadAsync(broker, partition)).Count == 1, "the message is visible");
        Assert.EndsWith("=kept", Assert.Single(await ReadAsync(broker, partition)), StringComparison.Ordinal);
        Assert.Equal(ErrorCode.AlreadyDelivered, (await broker.Delayed.CancelAsync(partition, first + 2, default)).Code);
        Assert.Equal(ErrorCode.AlreadyDelivered, (await broker.Delayed.MoveAsync(partition, first + 2, After(broker, 5000), default)).Code);
        Assert.Equal(ErrorCode.AlreadyDelivered, (await broker.Delayed.GetAsync(partition, first, default)).Error.Code);

        Assert.Equal(ErrorCode.None, (await broker.Delayed.MoveAsync(partition, first + 1, new UnixMillis(0), default)).Code);
        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromMilliseconds(10));
                return (await ReadAsync(broker, partition)).Count == 2;
            },
            "what was moved to the past comes at once"
        );
    }

    /// <summary>
    /// Goal: what waits survives the segments that brought it, restarts, and the joining of files. Method: more than fits into the memory,
    /// with retention of a minute, due after two hours.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task What_waits_survives_the_retention_of_the_segment_that_brought_it()
    {
        VirtualDisk disk = new();
        TopicPartition partition;
        string padding = new('p', 60_000);
        await using (TestBroker broker = TestBroker.Open(disk, static options => options with { MaxSegmentBytes = 1 << 20 }))
        {
            partition = await broker.CreateAsync("orders", new TopicSettingsPatch { RetentionMillis = 60_000 });
            for (int i = 0; i < 200; i++)
            {
                Assert.True((await ScheduleAsync(broker, partition, 7_200_000 + (i % 7), $"{i:D3}{padding}")).IsOk);
            }

            await Eventually.TrueAsync(
                async () =>
                {
                    broker.Time.Advance(TimeSpan.FromSeconds(30));
                    await broker.PublishAsync(partition, Batches.Of("x")); // so that segments roll
                    return (await broker.OffsetsAsync(partition)).LogStart.Value >= 200;
                },
                "the segments are retired"
            );
            Assert.Equal(200, (await ListAsync(broker, partition)).Count);
        }

        await using TestBroker later = TestBroker.Open(disk, static options => options with { MaxSegmentBytes = 1 << 20 });
        Assert.Equal(ErrorCode.None, (await later.Delayed.CancelAsync(partition, new Offset(42), default)).Code);
        later.Time.Advance(TimeSpan.FromHours(2));
        await Eventually.TrueAsync(
            async () =>
            {
                later.Time.Advance(TimeSpan.FromMilliseconds(10));
                return (await ListAsync(later, partition)).Count == 0;
            },
            "all are delivered"
        );

        int[] read =
        [
            .. (await ReadAsync(later, partition))
                .Select(static record => record.Split('=')[1])
                .Where(static value => value != "x")
                .Select(static value => int.Parse(value[..3], null)),
        ];
        Assert.Equal(Enumerable.Range(0, 200).Where(static i => i != 42).OrderBy(static i => (i % 7, i)), read);
    }

    /// <summary>
    /// A machine whose clock was an hour ahead gets the right time: what was due within that hour is there, and all that comes later comes
    /// at its time.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task DL6_a_clock_that_was_far_ahead_holds_up_nothing_when_it_is_right_again()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders");
        await ScheduleAsync(broker, partition, 1000, "early");
        broker.Time.Advance(TimeSpan.FromHours(1));
        await Eventually.TrueAsync(async () => (await ReadAsync(broker, partition)).Count == 1, "the first is visible");
        await ScheduleAsync(broker, partition, 1000, "soon by the wrong clock");
        broker.Time.AdjustTime(broker.Time.GetUtcNow().AddHours(-1));

        await ScheduleAsync(broker, partition, 10_000, "right");
        broker.Time.Advance(TimeSpan.FromMilliseconds(9_999));
        Assert.Single(await ReadAsync(broker, partition));
        broker.Time.Advance(TimeSpan.FromMilliseconds(1));
        await Eventually.TrueAsync(async () => (await ReadAsync(broker, partition)).Count == 2, "the next is there at its time");
        Assert.EndsWith("=right", (await ReadAsync(broker, partition))[^1], StringComparison.Ordinal);
        Assert.Equal(1, (await ListAsync(broker, partition)).Count);
    }

    /// <summary>
    /// Goal: a delayed publish is safe to repeat by its id (U2), also when it has been delivered, and when another message of its schedule
    /// key has taken its place.
    /// </summary>
    [Fact]
    public async Task U2_a_repeat_of_a_delayed_message_is_answered_with_the_place_of_the_first()
    {
        VirtualDisk disk = new();
        TopicPartition partition;
        PublishReceipt first;
        await using (TestBroker broker = TestBroker.Open(disk))
        {
            partition = await broker.CreateAsync("orders");
            first = await broker.Delayed.ScheduleAsync(
                partition,
                [WithId(broker, 15_000, "a"), WithId(broker, 20_000, "b"), WithId(broker, 20_000, "a")]
            );
            Assert.Equal([false, false, true], Enumerable.Range(0, 3).Select(i => first.Find(i).IsDuplicate));
            Assert.Equal(first.Find(0).Offset, first.Find(2).Offset);
            Assert.True((await broker.PublishAsync(partition, Batches.WithIds("a=now"))).Find(0).IsDuplicate);
            PublishReceipt mixed = await broker.Delayed.ScheduleAsync(
                partition,
                [WithId(broker, 15_000, "b"), WithId(broker, 30_000, "c")]
            );
            Assert.Equal(first.Find(1).Offset, mixed.Find(0).Offset);
            Assert.Equal(ErrorCode.None, (await broker.Delayed.CancelAsync(partition, mixed.Find(1).Offset, default)).Code);
        }

        await using TestBroker again = TestBroker.Open(disk);
        again.Time.Advance(TimeSpan.FromSeconds(60));
        await Eventually.TrueAsync(async () => (await ReadAsync(again, partition)).Count == 2, "both are delivered, once each");
        Assert.Equal(
            first.Find(0) with
            {
                IsDuplicate = true,
            },
            (await again.Delayed.ScheduleAsync(partition, [WithId(again, 5, "a")])).Find(0)
        );

        DelayedMessage keyed = WithId(again, 5_000, "d", "k");
        PublishReceipt one = await again.Delayed.ScheduleAsync(partition, [keyed]);
        PublishReceipt two = await again.Delayed.ScheduleAsync(partition, [WithId(again, 5_000, "e", "k")]);
        Assert.Equal(one.Find(0) with { IsDuplicate = true }, (await again.Delayed.ScheduleAsync(partition, [keyed])).Find(0));
        Assert.Equal(two.Find(0).Offset, Assert.Single((await ListAsync(again, partition)).Messages).Offset);
        Assert.Equal(ErrorCode.InvalidArgument, (await again.Delayed.ScheduleAsync(partition, [keyed, WithId(again, 5, "f")])).Error.Code);
    }

    [Fact]
    public async Task A_batch_that_is_no_single_message_is_refused()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", new TopicSettingsPatch { MaxMessageBytes = 1024 });
        using SharedBuffer two = Batches.Of("a", "b");
        Assert.Equal(
            ErrorCode.InvalidArgument,
            (await broker.Delayed.ScheduleAsync(partition, [new DelayedMessage(After(broker, 5), two.Memory)])).Error.Code
        );
        Assert.Equal(
            ErrorCode.UnsupportedBatchVersion,
            (await broker.Delayed.ScheduleAsync(partition, [new DelayedMessage(After(broker, 5), new byte[80])])).Error.Code
        );
        Assert.Equal(ErrorCode.MessageTooLarge, (await ScheduleAsync(broker, partition, 5, new string('x', 2000))).Error.Code);
    }

    private static async Task<PublishReceipt> ScheduleAsync(
        TestBroker broker,
        TopicPartition partition,
        int delayMillis,
        params string[] values
    )
    {
        DelayedMessage[] messages =
        [
            .. values.Select(value =>
            {
                using SharedBuffer batch = Batches.Of(value);
                return new DelayedMessage(After(broker, delayMillis), batch.Span.ToArray());
            }),
        ];
        return await broker.Delayed.ScheduleAsync(partition, messages);
    }

    private static DelayedMessage WithId(TestBroker broker, int delayMillis, string id, string? scheduleKey = null)
    {
        using RecordBatchBuilder builder = new();
        byte[] idBytes = System.Text.Encoding.UTF8.GetBytes(id);
        RecordHeader[] headers = scheduleKey is null ? [] : [RecordHeader.OfText(DelayHeaders.ScheduleKey, scheduleKey)];
        builder.TryAppend(
            UnixMillis.From(broker.Time),
            default,
            keyIsNull: true,
            idBytes,
            valueIsNull: false,
            headers,
            int.MaxValue,
            idBytes
        );
        using SharedBuffer batch = builder.Build();
        return new DelayedMessage(After(broker, delayMillis), batch.Span.ToArray()) { Id = IdHash.Of(idBytes) };
    }

    /// <summary>What readers see: offset and value.</summary>
    private static async Task<List<string>> ReadAsync(TestBroker broker, TopicPartition partition)
    {
        List<string> messages = [];
        Offset next = (await broker.OffsetsAsync(partition)).LogStart;
        while (true)
        {
            using FetchResult result = await broker.Partitions.FetchAsync(
                new FetchRequest(partition, next, 1 << 20, TimeSpan.Zero),
                CancellationToken.None
            );
            Assert.True(result.IsOk, result.Error.ToString());
            if (result.Slices.Count == 0)
            {
                return messages;
            }

            foreach (BufferSlice slice in result.Slices)
            {
                foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
                {
                    using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
                    foreach (Core.Records.Record record in reader.Header.IsControl ? default : reader)
                    {
                        messages.Add($"{record.Offset}={System.Text.Encoding.UTF8.GetString(record.Value)}");
                    }
                }
            }

            next = result.NextOffset;
        }
    }

    private static UnixMillis After(TestBroker broker, int millis) => new(UnixMillis.From(broker.Time).Value + millis);

    private static async Task<WaitingMessages> ListAsync(TestBroker broker, TopicPartition partition) =>
        (await broker.Delayed.ListAsync(broker.Topics.List().Single(topic => topic.Id == partition.Topic), 1000, default)).Value;
}
