using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests;

public sealed class MaintenanceTests
{
    [Fact]
    public async Task Retention_by_size_moves_the_start_in_the_background()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new()
            {
                SegmentBytes = 1 << 20,
                RetentionBytes = 1 << 20,
                RetentionMillis = -1,
            }
        );
        for (int i = 0; i < 40; i++)
        {
            await broker.PublishAsync(partition, Batches.Of(new string('x', 100_000)));
        }

        broker.Time.Advance(TimeSpan.FromMinutes(2));
        await Eventually.TrueAsync(async () => (await broker.OffsetsAsync(partition)).LogStart > Offset.Zero, "retention moved the start");
        PartitionOffsets offsets = await broker.OffsetsAsync(partition);
        Assert.Equal(new Offset(40), offsets.HighWatermark);
        Assert.Equal((int)(offsets.HighWatermark - offsets.LogStart), (await broker.ReadAllAsync(partition, offsets.LogStart.Value)).Count);
    }

    [Fact]
    public async Task Retention_by_time_goes_by_arrival()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync("orders", new() { RetentionMillis = 1000 });
        await broker.PublishAsync(partition, Batches.Of("a")); // records of 2023, the clock says 2026
        broker.Time.Advance(TimeSpan.FromMilliseconds(900));
        Assert.Equal(["0=a"], await broker.ReadAllAsync(partition));
        broker.Time.Advance(TimeSpan.FromMinutes(2));
        await Eventually.TrueAsync(async () => (await broker.OffsetsAsync(partition)).LogStart == new Offset(1), "everything expired");
        Assert.Equal(new Offset(1), (await broker.PublishAsync(partition, Batches.Of("b"))).BaseOffset);
    }

    /// <summary>
    /// Method: messages go on coming, so the newest segment is never wholly expired, and too few to fill one of the usual size.
    /// </summary>
    [Theory]
    [InlineData(1 << 20, -1L, 100_000, 20)]
    [InlineData(-1, 4000L, 10, 70)]
    [Trait("Speed", "Slow")]
    public async Task Retention_closes_segments_so_that_little_more_is_kept(
        int retentionBytes,
        long retentionMillis,
        int messageBytes,
        int most
    )
    {
        await using TestBroker broker = TestBroker.Open(configure: options =>
            options with
            {
                MaintenanceInterval = TimeSpan.FromSeconds(1),
            }
        );
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new() { RetentionBytes = retentionBytes, RetentionMillis = retentionMillis }
        );
        int published = 0;
        await Eventually.TrueAsync(
            async () =>
            {
                if (published < 500)
                {
                    published++;
                    await broker.PublishAsync(partition, Batches.Of(new string('x', messageBytes)));
                    broker.Time.Advance(TimeSpan.FromMilliseconds(100));
                }

                PartitionOffsets offsets = await broker.OffsetsAsync(partition);
                return published > 100 && offsets.HighWatermark - offsets.LogStart <= most;
            },
            "no more than retention and a segment are kept"
        );
    }

    [Fact]
    public async Task A_topic_may_refuse_far_off_timestamps_or_date_messages_itself()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition strict = await broker.CreateAsync("strict", new() { TimestampDifferenceMillis = 3_600_000 });
        PublishReceipt refused = await broker.PublishAsync(strict, Batches.Of("a")); // records of 2023, the clock says 2026
        Assert.Equal(ErrorCode.InvalidArgument, refused.Error.Code);
        Assert.Contains("the topic allows a difference of 3600000 ms", refused.Error.Detail, StringComparison.Ordinal);

        TopicPartition dated = await broker.CreateAsync(
            "dated",
            new() { TimestampType = TimestampType.Append, TimestampDifferenceMillis = 1000 }
        );
        UnixMillis now = UnixMillis.From(broker.Time);
        Assert.Equal(now, (await broker.PublishAsync(dated, Batches.Of("a", "b"))).Timestamp);
        using FetchResult read = await broker.Partitions.FetchAsync(
            new FetchRequest(dated, Offset.Zero, 1 << 20, TimeSpan.Zero),
            CancellationToken.None
        );
        ReadOnlyMemory<byte> batch = read.Slices[0].Memory;
        Assert.Null(RecordBatchValidator.ValidateStored(batch.Span));
        Assert.Equal([now, now], TimesOf(batch));
        Assert.Equal(Offset.Zero, (await broker.Partitions.OffsetForTimeAsync(dated, now, CancellationToken.None)).Value);

        static List<UnixMillis> TimesOf(ReadOnlyMemory<byte> batch)
        {
            List<UnixMillis> times = [];
            using RecordBatchReader reader = RecordBatchReader.Open(batch.Span, RecordReadLimits.Default, out _);
            foreach (Core.Records.Record record in reader)
            {
                times.Add(record.Timestamp);
            }

            return times;
        }
    }

    /// <summary>
    /// Goal (seed lone-16): a repeat is recognised although retention has taken the batch and the power went right after. Method: no roll
    /// ever wrote a snapshot, so what is left of the log says nothing of the producer. The end that is known to be committed outlives it
    /// too.
    /// </summary>
    [Fact]
    public async Task I5_retention_takes_no_record_whose_producer_a_restart_would_forget()
    {
        VirtualDisk disk = new();
        TestBroker before = TestBroker.Open(disk);
        TopicPartition partition = await before.CreateAsync("orders", new() { RetentionMillis = 1000 });
        Assert.True((await before.PublishAsync(partition, Batches.From(new ProducerId(7), 0, 0, "a"))).IsOk);
        before.Time.Advance(TimeSpan.FromMinutes(2));
        await Eventually.TrueAsync(async () => (await before.OffsetsAsync(partition)).LogStart == new Offset(1), "everything expired");
        disk.Crash(CrashMode.DropUnflushed);
        await using TestBroker after = TestBroker.Open(disk);
        PublishReceipt repeat = await after.PublishAsync(partition, Batches.From(new ProducerId(7), 0, 0, "a"));
        Assert.Equal((ErrorCode.None, new Offset(0)), (repeat.Error.Code, repeat.BaseOffset));
        Assert.Equal(new Offset(1), (await after.OffsetsAsync(partition)).HighWatermark);
    }

    /// <summary>Snapshots of more than a megabyte are written beside the turns, and retention comes to the records a round later.</summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Retention_removes_records_behind_a_large_state_too()
    {
        VirtualDisk disk = new();
        TestBroker before = TestBroker.Open(disk);
        TopicPartition partition = await before.CreateAsync("orders", new() { RetentionMillis = 1000 });
        const int producers = 12_000;
        for (int round = 1; round <= 2; round++)
        {
            PublishReceipt[] receipts = await Task.WhenAll(
                Enumerable
                    .Range(0, producers)
                    .Select(id => before.PublishAsync(partition, Batches.From(new ProducerId(id), 0, round - 1, "a")))
            );
            Assert.All(receipts, receipt => Assert.True(receipt.IsOk, receipt.Error.ToString()));
            await Eventually.TrueAsync(
                async () =>
                {
                    before.Time.Advance(TimeSpan.FromMinutes(1));
                    return (await before.OffsetsAsync(partition)).LogStart == new Offset(round * producers);
                },
                "everything expired"
            );
        }

        disk.Crash(CrashMode.DropUnflushed);
        await using TestBroker after = TestBroker.Open(disk);
        PublishReceipt repeat = await after.PublishAsync(partition, Batches.From(new ProducerId(7), 0, 1, "a"));
        Assert.True(repeat.IsOk && repeat.BaseOffset < new Offset(2 * producers), repeat.Error.ToString());
    }

    [Fact]
    public async Task I3_idle_producers_are_forgotten_and_may_go_on_with_any_sequence()
    {
        await using TestBroker broker = TestBroker.Open(configure: options => options with { ProducerIdle = TimeSpan.FromMinutes(1) });
        TopicPartition partition = await broker.CreateAsync("orders", new() { RetentionMillis = -1 });
        await broker.PublishAsync(partition, Batches.From(new ProducerId(7), 0, 0, "a"));
        Assert.Equal(
            ErrorCode.OutOfOrderSequence,
            (await broker.PublishAsync(partition, Batches.From(new ProducerId(7), 0, 5, "b"))).Error.Code
        );
        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromMinutes(1));
                return (await broker.PublishAsync(partition, Batches.From(new ProducerId(7), 0, 5, "b"))).IsOk;
            },
            "the rounds of maintenance forgot the producer"
        );
    }

    [Fact]
    public async Task A_partition_with_few_producers_spends_no_offsets_on_their_expiry()
    {
        await using TestBroker broker = TestBroker.Open(configure: options =>
            options with
            {
                ProducerIdle = TimeSpan.FromMinutes(1),
                KeptProducers = 1,
            }
        );
        TopicPartition few = await broker.CreateAsync("few", new() { RetentionMillis = -1 });
        TopicPartition many = await broker.CreateAsync("many", new() { RetentionMillis = -1 });
        await broker.PublishAsync(few, Batches.From(new ProducerId(7), 0, 0, "a"));
        await broker.PublishAsync(many, Batches.From(new ProducerId(7), 0, 0, "a"));
        await broker.PublishAsync(many, Batches.From(new ProducerId(8), 0, 0, "a"));
        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromMinutes(1));
                return (await broker.PublishAsync(many, Batches.From(new ProducerId(7), 0, 5, "b"))).IsOk;
            },
            "the producers of the other partition have expired"
        );

        Assert.Equal(new Offset(1), (await broker.PublishAsync(few, Batches.From(new ProducerId(7), 0, 1, "b"))).BaseOffset);
    }

    [Fact]
    public async Task A_compacted_topic_that_gets_nothing_more_loses_what_was_deleted_too()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "users",
            new() { SegmentMillis = 60_000, CleanupPolicy = CleanupPolicy.Compact }
        );
        await broker.PublishAsync(partition, Batches.Of("first"));
        await broker.PublishAsync(partition, Batches.Of("newest")); // of the same key
        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromMinutes(1));
                return (await broker.ReadAllAsync(partition)).SequenceEqual(["1=newest"]);
            },
            "the segment is closed by its age and compacted"
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task X2_a_compacted_topic_keeps_the_last_value_of_every_key_at_its_offset()
    {
        await using TestBroker broker = TestBroker.Open();
        TopicPartition partition = await broker.CreateAsync(
            "orders",
            new() { SegmentBytes = 1 << 20, CleanupPolicy = CleanupPolicy.Compact }
        );
        for (int i = 0; i < 30; i++)
        {
            await broker.PublishAsync(partition, Batches.Of($"{i}{new string('x', 100_000)}")); // all under one key
        }

        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromMinutes(1));
                return (await broker.ReadAllAsync(partition)).Count < 30;
            },
            "superseded records are gone"
        );
        List<string> records = await broker.ReadAllAsync(partition);
        Assert.InRange(records.Count, 1, 15); // the active segment stays as it is
        Assert.StartsWith("29=29x", records[^1], StringComparison.Ordinal);
        Assert.All(records, record => Assert.StartsWith(record.Split('=')[0], record.Split('=')[1], StringComparison.Ordinal));
        Assert.Equal(new Offset(30), (await broker.PublishAsync(partition, Batches.Of("next"))).BaseOffset);
    }

    /// <summary>
    /// Goal: the rounds come to the other partitions. Method: the log fails while a compacted file waits for its swap, which no turn of
    /// that partition does any more.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_log_that_fails_while_it_is_compacted_does_not_hold_up_the_rounds()
    {
        // rests for a quarter of an hour before the swap
        await using TestBroker broker = TestBroker.Open(configure: options =>
            TestBroker.WithoutJournal(options) with
            {
                CompactionBytesPerSecond = 1024,
            }
        );
        TopicPartition compacted = await broker.CreateAsync(
            "orders",
            new() { SegmentBytes = 1 << 20, CleanupPolicy = CleanupPolicy.Compact }
        );
        TopicPartition other = await broker.CreateAsync("payments", new() { RetentionMillis = 1000 });
        for (int i = 0; i < 30; i++)
        {
            await broker.PublishAsync(compacted, Batches.Of($"{i}{new string('x', 100_000)}"));
        }

        await Eventually.TrueAsync(
            () =>
            {
                broker.Time.Advance(TimeSpan.FromMinutes(1));
                return Task.FromResult(IsBeingCompacted(broker.Disk.Root.Subdirectory("partitions")));
            },
            "a compacted file is being written"
        );
        broker.Disk.FailFlush = broker.Disk.Flushes + 1;
        Assert.Equal(ErrorCode.OutcomeUnknown, (await broker.PublishAsync(compacted, Batches.Of("a"))).Error.Code);
        await broker.PublishAsync(other, Batches.Of("a"));
        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromMinutes(20));
                return (await broker.OffsetsAsync(other)).LogStart == new Offset(1);
            },
            "the record of the other topic expired"
        );
    }

    private static bool IsBeingCompacted(ILogDirectory partitions) =>
        partitions
            .List()
            .Any(partition =>
                partitions.Subdirectory(partition.Name).List().Any(file => file.Name.EndsWith(".cleaned", StringComparison.Ordinal))
            );
}
