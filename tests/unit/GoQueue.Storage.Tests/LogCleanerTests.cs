using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Storage.Cleaning;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Segments;
using GoQueue.Testing;

namespace GoQueue.Storage.Tests;

/// <summary>Compaction against a plain model of what must and may be left.</summary>
public sealed class LogCleanerTests
{
    private const long Hour = 60 * 60 * 1000;

    private static Offset AppendState(CompactedTopic topic, short type)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isControl: true);
        Assert.True(builder.TryAppendControl(Batches.Now, new ControlRecordKey(0, type), "state"u8, int.MaxValue));
        Offset at = topic.Log.EndOffset;
        using SharedBuffer batch = Batches.Stamped(builder.Build(), at.Value);
        topic.Log.Append([batch], Batches.Now);
        return at;
    }

    [Fact]
    public void X2_compaction_keeps_the_last_record_of_every_key_at_its_offset()
    {
        for (int seed = 0; seed < 40; seed++)
        {
            CompactedTopic topic = new(seed, maxKeys: seed % 3 == 0 ? 5 : 1000);
            topic.Open();
            for (int round = 0; round < 6; round++)
            {
                topic.Append(40);
                topic.Clean();
                topic.Check();
                topic.Now += 7 * Hour;
                if (round == 3)
                {
                    topic.Log.Close();
                    topic.Open();
                    topic.Check();
                }
            }

            Assert.True(
                topic.Log.SizeBytes < topic.WrittenBytes / 2,
                $"seed {seed}: {topic.Log.SizeBytes} of {topic.WrittenBytes} bytes are left"
            );
            topic.Log.Dispose();
        }
    }

    [Fact]
    public void State_records_go_when_a_snapshot_in_the_log_says_what_they_said()
    {
        CompactedTopic topic = new(seed: 1, maxKeys: 1000);
        topic.Open();
        topic.AppendRecord("first", "value"); // begins the epoch
        Offset mark = AppendState(topic, 100);
        Offset marker = AppendState(topic, ControlRecordKey.CommitMarker);
        Offset snapshot = AppendState(topic, ControlRecordKey.StateSnapshot);
        Offset later = AppendState(topic, 110);
        for (int round = 0; round < 3; round++)
        {
            topic.AppendRecord("key", "superseded");
            topic.FillSegment();
        }

        topic.Clean();

        Offset[] left = [.. topic.Log.ReadAll().Where(batch => new RecordBatchHeader(batch).IsControl).Select(Batches.BaseOffset)];
        Assert.Equal([marker, snapshot, later], left);
        Assert.DoesNotContain(mark, left);
        topic.Log.Dispose();
    }

    [Fact]
    [Trait("Speed", "Scaled")]
    [Trait("Speed", "Slow")]
    public void A_crash_at_any_operation_of_a_compaction_loses_nothing_that_must_stay()
    {
        for (int seed = 0; seed < Iterations.Of(3); seed++)
        {
            long operations = 0;
            for (long at = 0; at == 0 || at <= operations; at++)
            {
                CompactedTopic topic = new(seed, maxKeys: 20);
                topic.Open();
                topic.Append(60);
                topic.Clean();
                topic.Now += 30 * Hour;
                topic.Append(40);
                topic.Log.Flush();
                long before = topic.Disk.Operations;
                if (at == 0)
                {
                    topic.Clean();
                    operations = topic.Disk.Operations - before;
                    Assert.True(operations > 20, $"only {operations} operations");
                    continue;
                }

                topic.Disk.CrashAtOperation = before + at;
                Assert.Throws<VirtualCrashException>(topic.Clean);
                topic.Disk.Crash((CrashMode)(at % 3));
                topic.Open();
                try
                {
                    topic.Check();
                    Assert.Empty(topic.Log.Recovery.CorruptRanges);
                    topic.Append(30);
                    topic.Clean();
                    topic.Check();
                    topic.Log.Close();
                    topic.Open();
                    topic.Check();
                    topic.Log.Dispose();
                }
                catch (Exception failure) when (failure is not VirtualCrashException)
                {
                    throw new InvalidOperationException($"seed {seed}, operation {at}: {failure.Message}", failure);
                }
            }
        }
    }

    [Fact]
    public void Tombstones_stay_for_the_delay_and_then_go_even_without_new_records()
    {
        CompactedTopic topic = new(1, maxKeys: 1000);
        topic.Open();
        topic.AppendRecord("gone", value: "x");
        topic.AppendRecord("gone", value: null);
        topic.FillSegment();
        topic.Clean();
        Assert.Equal([1], topic.OffsetsOf("gone"));
        topic.Now += 23 * Hour;
        topic.Clean();
        Assert.Equal([1], topic.OffsetsOf("gone"));
        topic.Now += 2 * Hour;
        topic.Clean();
        Assert.Empty(topic.OffsetsOf("gone"));
        topic.Log.Dispose();
    }

    [Fact]
    public void An_expired_value_goes_like_a_tombstone_and_takes_the_older_ones_with_it()
    {
        CompactedTopic topic = new(1, maxKeys: 1000);
        topic.Open();
        topic.AppendRecord("session", value: "old");
        topic.AppendRecord("session", value: "new", ttlMillis: 2 * Hour);
        topic.FillSegment();
        topic.FillSegment();
        topic.Clean();
        Assert.Equal([1], topic.OffsetsOf("session"));
        topic.Now += 25 * Hour;
        topic.AppendRecord("session2", value: "makes it worth a pass");
        topic.Append(100);
        topic.Clean();
        Assert.Equal([1], topic.OffsetsOf("session")); // expired 23 hours ago
        topic.Now += 2 * Hour;
        topic.Append(200);
        topic.Clean();
        Assert.Empty(topic.OffsetsOf("session"));
        topic.Log.Dispose();
    }

    [Fact]
    public void What_compaction_took_away_is_not_read_from_memory()
    {
        CompactedTopic topic = new(1, maxKeys: 1000, tailCacheBytes: 1 << 20);
        topic.Open();
        topic.AppendRecord("gone", value: "secret");
        topic.AppendRecord("gone", value: null);
        topic.FillSegment();
        topic.FillSegment();
        topic.Clean();
        Assert.Equal([1], topic.OffsetsOf("gone"));
        Assert.True(topic.Log.IsInMemory(topic.Log.ActiveSegmentStart), "what was not compacted stays in memory");
        topic.Log.Dispose();
    }

    [Fact]
    public void I5_the_last_batch_of_a_producer_stays_as_an_empty_one_so_that_its_sequence_survives()
    {
        CompactedTopic topic = new(1, maxKeys: 1000);
        topic.Open();
        topic.AppendRecord("a", "1", producer: 7, sequence: 10);
        topic.AppendRecord("a", "2", producer: 7, sequence: 11);
        topic.AppendRecord("a", "3", producer: 8, sequence: 0);
        topic.FillSegment();
        topic.AppendRecord("a", "4");
        topic.FillSegment();
        topic.Clean();
        List<byte[]> batches = topic.Log.ReadAll();
        // the first of them begins the epoch
        List<byte[]> own = batches.FindAll(batch => new RecordBatchHeader(batch).ProducerId == new ProducerId(7));
        Assert.Equal(2, own.Count);
        RecordBatchHeader header = new(own[1]);
        Assert.Equal((0, 11, new Offset(1)), (header.RecordCount, header.BaseSequence, header.BaseOffset));
        topic.Log.Dispose();
    }

    [Fact]
    public void A_pass_begins_only_when_half_of_the_bytes_are_dirty()
    {
        CompactedTopic topic = new(1, maxKeys: 1000);
        topic.Open();
        topic.Append(100);
        topic.Clean();
        long size = topic.Log.SizeBytes;
        Assert.Equal(CleanerStatus.Idle, topic.Cleaner.TryBegin(topic.Log.EndOffset, new UnixMillis(topic.Now)));
        topic.FillSegment();
        Assert.True(topic.Log.SizeBytes < 2 * size);
        Assert.Equal(CleanerStatus.Idle, topic.Cleaner.TryBegin(topic.Log.EndOffset, new UnixMillis(topic.Now)));
        topic.Append(100);
        Assert.Equal(CleanerStatus.Working, topic.Cleaner.TryBegin(topic.Log.EndOffset, new UnixMillis(topic.Now)));
        topic.Log.Dispose();
    }

    [Fact]
    public async Task Readers_beside_compaction_and_retention_see_every_surviving_record_in_order()
    {
        CompactedTopic topic = new(3, maxKeys: 1000);
        topic.Open();
        topic.Append(200);
        using CancellationTokenSource stop = new();
        Task reader = Task.Run(() =>
        {
            while (!stop.IsCancellationRequested)
            {
                long last = -1;
                foreach (byte[] batch in topic.Log.ReadAll(Offset.Zero, maxBytes: 700))
                {
                    Assert.True(new RecordBatchHeader(batch).BaseOffset.Value > last);
                    last = new RecordBatchHeader(batch).BaseOffset.Value;
                }
            }
        });
        for (int round = 0; round < 20; round++)
        {
            topic.Append(30);
            topic.Clean();
        }

        await stop.CancelAsync();
        await reader;
        topic.Check();
        topic.Log.Dispose();
    }

    [Fact]
    public void A_full_disk_gives_the_pass_up_and_leaves_the_log_as_it_was()
    {
        CompactedTopic topic = new(4, maxKeys: 1000);
        topic.Open();
        topic.Append(100);
        topic.Disk.Capacity = 0;
        Assert.Throws<DiskFullException>(topic.Clean);
        topic.Check();
        Assert.False(topic.Log.IsFailed);
        topic.Disk.Capacity = long.MaxValue;
        topic.Clean();
        topic.Check();
        topic.Log.Dispose();
    }

    /// <summary>
    /// Goal (seed disks-1795297120315): a swap that was decided and then met a failed flush is finished by the next opening with the file
    /// that it was decided on. Method: every flush of a compaction fails once; the rounds go on with the log that failed; the process ends.
    /// </summary>
    [Fact]
    [Trait("Speed", "Slow")]
    public void L13_a_log_that_failed_in_a_swap_is_not_compacted_again_before_it_is_opened()
    {
        int failed = 0;
        for (int at = 1; ; at++)
        {
            CompactedTopic topic = new(at % 5, maxKeys: 1000);
            topic.Open();
            topic.Append(100);
            topic.Disk.FailFlush = topic.Disk.Flushes + at;
            if (Xunit.Record.Exception(topic.Clean) is not { } failure)
            {
                break;
            }

            Assert.IsType<FlushFailedException>(failure);
            failed += topic.Log.IsFailed ? 1 : 0;
            for (int round = 0; round < at % 8; round++)
            {
                topic.Cleaner.TryBegin(topic.Log.EndOffset, new UnixMillis(topic.Now));
                topic.Cleaner.Work(4000);
            }

            topic.Disk.Crash((CrashMode)(at % 3));
            topic.Open();
            topic.Check();
            Assert.Empty(topic.Log.Recovery.CorruptRanges);
            topic.Clean();
            topic.Check();
            topic.Log.Dispose();
        }

        Assert.True(failed > 10, $"only {failed} failures");
    }

    /// <summary>
    /// Else a replica that starts again, and counts less as committed than when it compacted, shows neither the old record nor the new one.
    /// </summary>
    [Fact]
    public void L13_what_takes_the_place_of_a_record_is_known_to_be_committed_after_a_restart()
    {
        CompactedTopic topic = new(1, maxKeys: 1000);
        topic.Open();
        topic.AppendRecord("k", "old");
        topic.Log.Flush();
        topic.Log.PersistCommitted(topic.Log.EndOffset);
        topic.AppendRecord("k", "new");
        topic.FillSegment();
        topic.Clean();
        topic.Disk.Crash(CrashMode.DropUnflushed);
        topic.Open();
        Assert.Equal([1], topic.OffsetsOf("k"));
        Assert.True(topic.Log.CommittedEnd > new Offset(1), $"committed to {topic.Log.CommittedEnd} only");
        topic.Log.Dispose();
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public void A_disk_that_is_full_at_any_step_of_a_compaction_keeps_no_compacted_file()
    {
        int refused = 0;
        for (long room = 0; ; room += 20)
        {
            CompactedTopic topic = new(4, maxKeys: 1000);
            topic.Open();
            topic.Append(100);
            topic.Disk.Capacity = topic.Disk.UsedBytes + room;
            if (Xunit.Record.Exception(topic.Clean) is not { } failure)
            {
                break;
            }

            Assert.IsType<DiskFullException>(failure);
            Assert.False(topic.Log.IsFailed);
            Assert.DoesNotContain(topic.Disk.Root.List(), entry => entry.Name.EndsWith(".cleaned", StringComparison.Ordinal));
            topic.Check();
            topic.Log.Dispose();
            refused++;
        }

        Assert.True(refused > 10, $"only {refused} refusals");
    }

    [Fact]
    public void A_damaged_segment_blocks_compaction_and_is_not_touched()
    {
        CompactedTopic topic = new(5, maxKeys: 1000);
        topic.Open();
        topic.Append(100);
        string first = topic.Disk.Root.List().First(entry => entry.Name.EndsWith(".log", StringComparison.Ordinal)).Name;
        topic.Disk.Root.FlipBit(first, SegmentHeader.Size + 500, 1);
        Assert.Throws<InvalidOperationException>(topic.Clean);
        Assert.Equal(CleanerStatus.Blocked, topic.Cleaner.TryBegin(topic.Log.EndOffset, new UnixMillis(topic.Now)));
        Assert.Equal(ErrorCode.CorruptLog, topic.Cleaner.Problem?.Code);
        Assert.DoesNotContain(topic.Disk.Root.List(), entry => entry.Name.EndsWith(".cleaned", StringComparison.Ordinal));
        topic.Log.Dispose();
    }

    [Fact]
    public void The_key_map_agrees_with_a_dictionary()
    {
        Random random = new(9);
        KeyMap map = new(10_000);
        Dictionary<int, long> model = [];
        for (long offset = 0; offset < 20_000; offset++)
        {
            int key = random.Next(6000);
            model[key] = offset;
            map.Put(BitConverter.GetBytes(key), new Offset(offset));
        }

        Assert.Equal(model.Count, map.Count);
        for (int key = 0; key < 7000; key++)
        {
            Assert.Equal(model.GetValueOrDefault(key, -1), map.Get(BitConverter.GetBytes(key)).Value);
        }
    }
}
