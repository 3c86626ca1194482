using GoQueue.Core;
using GoQueue.Storage.Cache;
using GoQueue.Storage.Cleaning;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;
using GoQueue.Storage.Journal;
using GoQueue.Storage.Recovery;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage;

/// <summary>
/// The log of one partition, in its own directory: segments of record batches, sparse indexes, the leader epoch list, state snapshots and
/// the flush checkpoint. One writer at a time appends and performs maintenance. Reads may run concurrently on any thread.
/// </summary>
/// <remarks>
/// Invariants (docs/internals/rules.md, storage): <see cref="FlushedOffset"/> advances only after a successful flush. A failed flush or
/// write stops the log until it is reopened. A torn tail is truncated; corrupt data is kept but never served. <see cref="Dispose"/> without
/// <see cref="Close"/> deliberately behaves like a crash.
/// </remarks>
public sealed partial class PartitionLog : IDisposable
{
    private readonly LogFolder directory;
    private readonly FlushCheckpoint checkpoint;
    private readonly TailCache cache;
    private readonly SpareSegment spare;
    private PartitionLogOptions options;

    // What readers see. Writers publish in the order segment size, segment list, end offset; readers read them in the opposite order.
    private Segment[] segments;
    private long endOffset;
    private long flushedOffset;
    private int truncations; // odd while a truncation runs; readers that saw it change start over
    private CorruptRange[] corruptRanges;
    private long corruptionFoundAt = -1;
    private long checkpointedSegment;

    private Exception? failure;
    private bool isClosed;
    private long committedEnd;
    private LogStartFile logStart;

    private PartitionLog(LogFolder directory, PartitionLogOptions options, RecoveredLog recovered)
    {
        this.directory = directory;
        this.options = options;
        checkpoint = recovered.Checkpoint;
        segments = recovered.Segments;
        segments[^1].FlushedSize = segments[^1].Size;
        segments[^1].ScrubbedAt = segments[^1].Size > 0 ? new UnixMillis(0) : UnixMillis.None; // Makes recovered data due for scrubbing.
        endOffset = recovered.End.Value;
        flushedOffset = recovered.End.Value;
        corruptRanges = [.. recovered.Report.CorruptRanges];
        checkpointedSegment = recovered.Checkpoint.Newest?.SegmentBase.Value ?? 0;
        Gaps = new LogGaps(directory, recovered.Cleaner);
        cache = new TailCache(options.TailCacheBytes, options.Memory);
        spare = new SpareSegment(directory);
        hasCleanMarker = recovered.HasCleanMarker;
        committedEnd = Offset.Min(CommittedEndFile.Load(directory), recovered.End).Value;
        logStart = LogStartFile.Load(directory);
        Epochs = recovered.Epochs;
        Recovery = recovered.Report;
        Journal = options.Journal is { } shared ? new JournalLink(shared, directory) : null;
    }

    /// <summary>The log's access to the node's journal; null if it was opened without one.</summary>
    public JournalLink? Journal { get; }

    /// <summary>The result of recovery when the log was opened.</summary>
    public LogRecovery Recovery { get; }

    /// <summary>The files that were found corrupt while the log was opened. Recovery has worked around those that are only hints.</summary>
    public IEnumerable<string> DamagedFiles =>
        directory
            .DamagedFiles.Concat(Recovery.CorruptRanges.Select(static range => SegmentName.Of(range.SegmentBase, SegmentName.Log)))
            .Distinct(StringComparer.Ordinal)
            .Select(name => $"{directory.Path}/{name}");

    /// <summary>Returns the path of the segment file that holds an offset. Thread-safe.</summary>
    public string PathOf(Offset offset)
    {
        Segment[] list = Volatile.Read(ref segments);
        return $"{directory.Path}/{SegmentName.Of(list[FindSegment(list, offset)].BaseOffset, SegmentName.Log)}";
    }

    /// <summary>The durable epoch list. Changed by the writer only.</summary>
    public LeaderEpochs Epochs { get; }

    /// <summary>The first offset that is kept.</summary>
    public Offset StartOffset => Volatile.Read(ref segments)[0].BaseOffset;

    /// <summary>The offset of the next record.</summary>
    public Offset EndOffset => new(Volatile.Read(ref endOffset));

    /// <summary>All records below this offset have been fsynced, in their segment or in the journal.</summary>
    public Offset FlushedOffset => new(Math.Max(Journal?.DurableEnd ?? 0, Volatile.Read(ref flushedOffset)));

    /// <summary>True after a failed flush or write: nothing is appended until the log is opened again.</summary>
    public bool IsFailed => Volatile.Read(ref failure) is not null;

    /// <summary>The total size of the retained batches, excluding indexes and preallocated space.</summary>
    public long SizeBytes
    {
        get
        {
            long total = 0;
            foreach (Segment segment in Volatile.Read(ref segments))
            {
                total += segment.Size;
            }

            return total;
        }
    }

    /// <summary>Estimates the bytes between two offsets: exact for whole segments, proportional for partial ones. Thread-safe.</summary>
    public long EstimateBytes(Offset from, Offset upTo)
    {
        Segment[] list = Volatile.Read(ref segments);
        Offset end = EndOffset;
        double total = 0;
        for (int index = 0; index < list.Length; index++)
        {
            long first = list[index].BaseOffset.Value;
            long last = index + 1 < list.Length ? list[index + 1].BaseOffset.Value : end.Value;
            long covered = Math.Min(last, upTo.Value) - Math.Max(first, from.Value);
            if (covered > 0)
            {
                total += (double)list[index].Size * covered / (last - first);
            }
        }

        return (long)total;
    }

    /// <summary>Number of segment files.</summary>
    public int SegmentCount => Volatile.Read(ref segments).Length;

    /// <summary>The corrupt ranges found during recovery.</summary>
    public IReadOnlyList<CorruptRange> CorruptRanges => Volatile.Read(ref corruptRanges);

    /// <summary>Whether state that outlives the records is corrupt. Retention does not clear this corruption.</summary>
    public bool IsStateCorrupt { get; set; }

    /// <summary>The first retained offset known to be corrupt, from recovery or a later read; None if there is none. Thread-safe.</summary>
    public Offset FirstCorruptOffset
    {
        get
        {
            Offset start = StartOffset;
            Offset found = new(Volatile.Read(ref corruptionFoundAt)); // Found by a read; -1 for none.
            Offset first =
                IsStateCorrupt ? start
                : found.Value >= 0 && found >= start ? found
                : Offset.None;
            foreach (CorruptRange range in CorruptRanges)
            {
                if (range.End > start && (first.IsNone || range.Start < first))
                {
                    first = range.Start;
                }
            }

            return first;
        }
    }

    /// <summary>Invoked, from any thread, when corruption is found after the log was opened. It must return quickly.</summary>
    public Action? OnCorruption { get; set; }

    /// <summary>First offset of the segment that is appended to; it changes with every roll.</summary>
    public Offset ActiveSegmentStart => Volatile.Read(ref segments)[^1].BaseOffset;

    private Segment Active => segments[^1];

    /// <summary>Creates the log in an empty directory, or recovers what is there.</summary>
    /// <param name="identity">The log's identity. Files with another identity count as corrupt.</param>
    /// <param name="hasMoreToRead">
    /// True if the calling thread will read more of the log's files. It must then call <see cref="Opened"/> before another thread uses the
    /// log.
    /// </param>
    /// <exception cref="NewerFormatException">A file has a newer format version. Nothing was changed.</exception>
    /// <exception cref="OlderFormatException">A file has a format version that is no longer supported. Nothing was changed.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    public static PartitionLog Open(
        ILogDirectory directory,
        LogIdentity identity,
        PartitionLogOptions options,
        UnixMillis now,
        bool hasMoreToRead = false
    )
    {
        options.Check();
        LogFolder folder = new(directory, identity) { OnDamage = options.OnDamagedFile };
        folder.BeginOpening();
        PartitionLog opened = new(folder, options, SharedJournal.Recover(folder, options, now));
        if (!hasMoreToRead)
        {
            opened.Opened();
        }

        return opened;
    }

    /// <summary>Other threads may use the log from now on.</summary>
    public void Opened() => directory.Opened();

    /// <summary>Applies new options, effective from the next append.</summary>
    public void Reconfigure(PartitionLogOptions newOptions)
    {
        newOptions.Check();
        options = newOptions;
        cache.Resize(newOptions.TailCacheBytes);
    }

    /// <summary>Flushes, writes the checkpoint and the clean-shutdown marker, and closes the files. A failed log is only closed.</summary>
    public void Close()
    {
        if (isClosed)
        {
            return;
        }

        if (!IsFailed)
        {
            CloseCleanly();
        }

        Dispose();
    }

    /// <summary>Closes the files and nothing else: what was not flushed may be lost, as in a crash.</summary>
    public void Dispose()
    {
        if (isClosed)
        {
            return;
        }

        lock (backgroundLock)
        {
            isClosed = true; // No FinishRoll is running, and none will start.
        }

        Journal?.Abandon();
        spare.Stop();
        cache.Resize(0);
        foreach (Segment segment in segments)
        {
            segment.Release();
        }

        checkpoint.Dispose();
    }

    private void CheckUsable()
    {
        Invariant.Check(!isClosed, "a closed log is not written");
        if (failure is not null)
        {
            throw new LogFailedException(directory.Path, failure);
        }
    }

    /// <summary>
    /// Marks the log as failed after a disk or file system error, until it is reopened. After a failed fsync, Linux marks the pages clean,
    /// so they are readable but not on disk. Recovery therefore rewrites the data that it verifies.
    /// </summary>
    private void Fail(Exception cause) => Volatile.Write(ref failure, cause);
}
