using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Journal;

namespace GoQueue.Storage.Tests.Journal;

public sealed class JournalTests
{
    private const string FirstFile = "0000.frames";
    private const string FirstSegment = "00000000000000000000.log";

    [Fact]
    public void Several_logs_share_one_write_and_one_flush_and_serve_the_batches()
    {
        JournalNode node = Started();
        (long writes, long flushes) = (node.Disk.Writes, node.Disk.Flushes);
        node.Publish(0, 1, 2, 0);
        Assert.Equal((writes + 1, flushes + 1), (node.Disk.Writes, node.Disk.Flushes));
        node.Verify();
    }

    [Fact]
    public void A_large_append_and_the_small_ones_of_its_flush_bypass_the_journal()
    {
        JournalNode node = Started();
        node.Append(0, valueBytes: 2000);
        node.Publish(0);
        Assert.Equal(1, node.Frames);
        node.Restart();
        node.Verify();
    }

    [Fact]
    public void A_log_needs_the_journal_only_until_it_is_closed()
    {
        JournalNode node = Started();
        Assert.Contains("without the journal", Assert.Throws<IOException>(OpenAlone).Message, StringComparison.Ordinal);
        node.Close();
        Assert.False(node.Disk.Root.Exists(SharedJournal.DirectoryName));
        using PartitionLog log = OpenAlone();
        Assert.Single(log.ReadAll());

        PartitionLog OpenAlone() => PartitionLog.Open(node.DirectoryOf(0), JournalNode.Identity(0), new PartitionLogOptions(), Batches.Now);
    }

    [Fact]
    public void A_full_journal_falls_back_to_segments_and_shrinks_when_idle()
    {
        JournalNode node = Started();
        for (int i = 0; i < 20; i++)
        {
            node.Publish(0);
        }

        Assert.Equal((16, node.Options.MaxBytes), (node.Frames, node.Journal.SizeBytes));
        Assert.Equal([JournalFlushCause.Space, JournalFlushCause.Space], node.FlushDue());
        Assert.False(node.Journal.Tick());
        node.Publish(1);
        Assert.Equal((17, node.Options.MaxBytes / 2), (node.Frames, node.Journal.SizeBytes));
        node.Restart();
        node.Verify();
    }

    [Fact]
    public void Buffered_batches_are_bounded_by_memory_and_age()
    {
        JournalNode node = new()
        {
            Options = new JournalOptions { MaxBytes = 64 << 10, BufferBytes = 1000 },
        };
        node.Start();
        node.Publish(0, 1, 2);
        Assert.Equal([JournalFlushCause.Memory], node.FlushDue());
        Assert.All(Enumerable.Range(0, 10), _ => Assert.True(node.Journal.Tick()));
        Assert.Equal([JournalFlushCause.Age, JournalFlushCause.Age], node.FlushDue());
        Assert.Equal(0, node.Journal.BufferedBytes);
    }

    [Fact]
    public void The_journal_does_not_grow_near_the_disk_reserve()
    {
        JournalNode node = new() { Space = new DiskSpace(static () => 2 << 20, static () => 1 << 20) };
        node.Start();
        node.Publish(0, 1);
        Assert.Equal(0, node.Journal.SizeBytes);
        node.Restart();
        node.Verify();
    }

    [Fact]
    public void The_journal_is_kept_for_a_log_whose_replay_finds_the_disk_full()
    {
        JournalNode node = Started();
        node.Disk.Crash(CrashMode.DropUnflushed);
        node.Disk.FullVolume = JournalNode.Identity(2).ToString();
        Assert.IsType<DiskFullException>(Assert.Single(node.Start(opened: 2)));
        node.Journal.Tick();
        Assert.False(node.Journal.IsAvailable);
        node.Disk.FullVolume = null;
        node.Open(2);
        Assert.True(node.Journal.IsAvailable);
        node.Verify();
    }

    [Theory]
    [InlineData(25)] // the header
    [InlineData(60)] // the table
    [InlineData(300)] // the batch
    public void One_corrupt_frame_affects_only_its_logs(int position)
    {
        JournalNode node = Started();
        node.Publish(1);
        node.Publish(2);
        node.JournalDirectory.FlipBit(FirstFile, JournalFrame.BlockBytes + position, 0);
        node.Restart();
        Assert.Equal((1, 2), (node.Logs[1].FirstCorruptOffset.Value, node.Logs[1].EndOffset.Value));
        node.Verify(0, 2);
    }

    [Theory]
    [InlineData(JournalManifest.FileName)]
    [InlineData(FirstFile)]
    [InlineData("0001.frames")]
    public void A_missing_file_marks_the_logs_that_may_have_lost_records(string name)
    {
        JournalNode node = Started();
        node.Truncate(2, removed: 1); // leaves the journal
        for (int i = 0; i < 5; i++)
        {
            node.Publish(1);
        }

        node.JournalDirectory.Delete(name);
        node.Restart(CrashMode.KeepAll);
        Assert.All(node.Logs[..2], static log => Assert.NotEmpty(log.CorruptRanges));
        node.Verify(2);
    }

    [Theory]
    [InlineData(".journal")]
    [InlineData(".journal-copy")]
    public void A_missing_marker_loses_no_record(string suffix)
    {
        JournalNode node = new() { WritesCopies = true };
        node.Start();
        node.Publish(0, 1, 2);
        node.Truncate(2, removed: 1);
        ILogDirectory directory = node.DirectoryOf(0);
        directory.Delete(directory.List().Single(entry => entry.Name.EndsWith(suffix, StringComparison.Ordinal)).Name);

        node.Restart(CrashMode.KeepAll);

        node.Verify(0, 1, 2);
        Assert.DoesNotContain(node.DirectoryOf(0).List(), static entry => entry.Name.Contains(".journal", StringComparison.Ordinal));
    }

    [Fact]
    public void A_journal_file_that_is_truncated_in_use_stops_the_journal()
    {
        JournalNode node = Started();
        using ILogFile file = node.JournalDirectory.Open(FirstFile, writable: true);
        file.SetLength(0);
        node.Publish(0);
        Assert.Equal((1, 2), (node.Frames, node.FlushDue().Count));
        node.Close();
        node.Restart();
        node.Verify();
    }

    [Fact]
    public void Replay_does_not_hide_a_truncated_segment()
    {
        JournalNode node = Started();
        node.Append(0, valueBytes: 4000);
        node.Commit();
        node.Publish(0);
        using ILogFile segment = node.DirectoryOf(0).Open(FirstSegment, writable: true);
        segment.SetLength(5000);
        node.Restart(CrashMode.KeepAll);
        Assert.Equal((1, 3), (node.Logs[0].FirstCorruptOffset.Value, node.Logs[0].EndOffset.Value));
    }

    /// <summary>The golden files come from a separate encoder that follows docs/internals/formats/journal.md.</summary>
    [Fact]
    public void The_files_have_the_bytes_of_their_version()
    {
        Guid id = new("0f0e0d0c-0b0a-0908-0706-050403020100");
        JournalEntry entry = new(Batches.Log, new Offset(100), 300, 3, new Offset(105), Crc32C.Compute("abc"u8));
        JournalEntry previous = entry with { Position = 297, End = new Offset(104) };
        byte[] frame = [.. new byte[JournalFrame.HeadBytes(2)], .. "abc"u8];
        JournalFrame.WriteHead(frame.AsSpan(..^3), id, 9, [entry], [previous]);
        Assert.Equal(GoldenFileTests.Load("journal-frame-v2"), frame);
        JournalFrame read = JournalFrame.TryRead(frame, id)!;
        Assert.Equal((9, entry, previous), (read.Sequence, Assert.Single(read.Entries), Assert.Single(read.Previous)));

        VirtualDisk disk = new();
        new JournalManifest(id, 16 << 20, [(1, 5), (0, 9)]).Store(disk.Root, withCopy: false);
        using ILogFile file = disk.Root.Open(JournalManifest.FileName, writable: false);
        byte[] manifest = new byte[file.Length];
        file.Read(0, manifest);
        Assert.Equal(GoldenFileTests.Load("journal-manifest-v2"), manifest);
        Assert.Equal([(1, 5L), (0, 9L)], JournalManifest.TryLoad(disk.Root, Assert.Fail)!.Files);
        Assert.Equal(new JournalMarker(id, 9), JournalMarker.TryParse("0f0e0d0c0b0a09080706050403020100-9.journal"));
    }

    /// <summary>Returns a node whose first frame holds one batch of each log.</summary>
    private static JournalNode Started()
    {
        JournalNode node = new();
        node.Start();
        node.Publish(0, 1, 2);
        return node;
    }
}
