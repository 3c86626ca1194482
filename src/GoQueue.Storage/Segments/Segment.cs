using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;

namespace GoQueue.Storage.Segments;

/// <summary>
/// One segment: the batches from its base offset up to the next segment's. The log owns one reference; every reader takes one for the time
/// of its read, and the last one closes the files. A retired segment's files may already be deleted: open handles outlive their names.
/// </summary>
internal sealed class Segment
{
    // Differs from the temporary name of a segment received from another replica.
    private const string New = ".new" + FramedFile.TemporarySuffix;

    private readonly LogFolder directory;
    private readonly Lock gate = new();
    private SegmentFile? file;
    private int references = 1;
    private long size;
    private long flushedSize;
    private SpareSegment? offeredTo;
    private long checksum = -1;
    private int failedReads;
    private IndexEntry lastBatch;
    private bool isUnfitToShip;
    private (UnixMillis Arrival, UnixMillis NoticedAt) futureArrival;
    private long scrubbedAt = UnixMillis.None.Value;

    public Segment(LogFolder directory, Offset baseOffset, long size, SegmentFile? file, SparseIndex offsets, SparseIndex times)
    {
        this.directory = directory;
        BaseOffset = baseOffset;
        this.size = size;
        this.file = file;
        Offsets = offsets;
        Times = times;
    }

    public Offset BaseOffset { get; }

    public SparseIndex Offsets { get; private set; }

    public SparseIndex Times { get; private set; }

    public VerifiedRanges Verified { get; } = new();

    /// <summary>The number of valid bytes. The rest of the file is preallocated space.</summary>
    public long Size
    {
        get => Volatile.Read(ref size);
        set => Volatile.Write(ref size, value);
    }

    /// <summary>
    /// The flushed bytes of the active segment: a batch boundary, at most <see cref="Size"/>. Set by the writer and read by the scrubber.
    /// </summary>
    public long FlushedSize
    {
        get => Volatile.Read(ref flushedSize);
        set => Volatile.Write(ref flushedSize, value);
    }

    /// <summary>Base offset of the next segment; none while this is the active one. Set before the segment list is published.</summary>
    public Offset End { get; set; } = Offset.None;

    /// <summary>
    /// The file length including preallocated space. The active segment's file is shorter only if it was truncated externally. Writer only.
    /// </summary>
    public long ReservedSize { get; set; }

    /// <summary>The arrival time of the first batch; None while the segment is empty. Writer only.</summary>
    public UnixMillis CreatedAt { get; set; } = UnixMillis.None;

    /// <summary>
    /// When the whole segment was last verified from disk. For a segment written since the log was opened, this is initially its creation
    /// time.
    /// </summary>
    public UnixMillis ScrubbedAt
    {
        get => Volatile.Read(ref scrubbedAt) is var seen && seen != UnixMillis.None.Value ? new UnixMillis(seen) : CreatedAt;
        set => Volatile.Write(ref scrubbedAt, value.Value);
    }

    /// <summary>
    /// The arrival time of the first batch, even if the segment was sealed before the log was opened. None if empty or unknown. Writer
    /// only, except that compaction reads it for sealed segments.
    /// </summary>
    public UnixMillis FirstArrival => !CreatedAt.IsNone || !Offsets.TryLast(out _) ? CreatedAt : Offsets.Arrival;

    /// <summary>The arrival time of the newest batch; None if empty or unknown. Set by the writer and also read by compaction.</summary>
    public UnixMillis LastArrival
    {
        // TryLast opens the index file, which loads its header.
        get => !Times.Arrival.IsNone || Times.TryLast(out _) ? Times.Arrival : UnixMillis.None;
        set => Times.Arrival = value;
    }

    /// <summary>Writer only: the largest timestamp in it; none while unknown or empty.</summary>
    public UnixMillis LargestTimestamp { get; set; } = UnixMillis.None;

    /// <summary>The released offsets at the last pass over this segment. It is not stored, so a restart repeats that pass.</summary>
    public long FreedOffsets { get; set; }

    /// <summary>CRC-32C of a whole sealed segment; null until first requested. Truncation resets it.</summary>
    public uint? Checksum
    {
        get => Volatile.Read(ref checksum) is var seen && seen < 0 ? null : (uint)seen;
        set => Volatile.Write(ref checksum, value is { } known ? known : -1);
    }

    /// <summary>
    /// True if corruption was found while preparing a transfer. Other replicas then fetch the intact part batch by batch.
    /// </summary>
    public bool IsUnfitToShip
    {
        get => Volatile.Read(ref isUnfitToShip);
        set => Volatile.Write(ref isUnfitToShip, value);
    }

    /// <summary>The log file. Only for the writer and for holders of a reference.</summary>
    public SegmentFile File
    {
        get
        {
            lock (gate)
            {
                return file ??= SegmentFile.Open(directory, BaseOffset);
            }
        }
    }

    /// <summary>
    /// Creates the files of a new empty segment, from the spare when there is one; durable when it returns. Its indexes begin as large as
    /// those of <paramref name="previous"/> became, so that they need not grow step by step.
    /// </summary>
    public static Segment Create(LogFolder directory, Offset baseOffset, SpareSegment? spare = null, Segment? previous = null)
    {
        string name = SegmentName.Of(baseOffset, SegmentName.Log);
        string temporaryName = name + New;
        directory.Delete(SegmentName.Of(baseOffset, SegmentName.OffsetIndex)); // leftovers of a segment that was truncated away
        directory.Delete(SegmentName.Of(baseOffset, SegmentName.TimeIndex));
        directory.Delete(temporaryName);
        SegmentFile created = SegmentFile.Create(directory, temporaryName, baseOffset, isThere: spare?.TryTake(temporaryName) == true);
        try
        {
            created.Flush(); // The header must be durable before the rename; see SegmentHeader.
            directory.Rename(temporaryName, name);
            directory.Sync();
        }
        catch
        {
            created.Dispose();
            throw;
        }

        return new Segment(
            directory,
            baseOffset,
            0,
            created,
            NewIndex(directory, baseOffset, isTime: false, previous?.Offsets.Count ?? 0),
            NewIndex(directory, baseOffset, isTime: true, previous?.Times.Count ?? 0)
        )
        {
            ReservedSize = created.Length,
        };
    }

    /// <summary>Creates the instance for a complete segment found at startup. Its files are opened lazily.</summary>
    /// <param name="fileLength">Bytes of the file, the header included.</param>
    public static Segment Sealed(LogFolder directory, Offset baseOffset, long fileLength) =>
        new(
            directory,
            baseOffset,
            Math.Max(0, fileLength - SegmentHeader.Size),
            null,
            SparseIndex.OnDisk(directory, SegmentName.Of(baseOffset, SegmentName.OffsetIndex), FileKind.OffsetIndex, baseOffset),
            SparseIndex.OnDisk(directory, SegmentName.Of(baseOffset, SegmentName.TimeIndex), FileKind.TimeIndex, baseOffset)
        );

    public static SparseIndex NewIndex(LogFolder directory, Offset baseOffset, bool isTime, int expectedEntries = 0) =>
        SparseIndex.InMemory(
            directory,
            SegmentName.Of(baseOffset, isTime ? SegmentName.TimeIndex : SegmentName.OffsetIndex),
            isTime ? FileKind.TimeIndex : FileKind.OffsetIndex,
            baseOffset,
            expectedEntries
        );

    /// <summary>
    /// Returns the time since <see cref="LastArrival"/>. An arrival in the future counts from its first check. It is not overwritten,
    /// because the current time may be the wrong one. Writer only.
    /// </summary>
    public long AgeMillis(UnixMillis now)
    {
        UnixMillis arrival = LastArrival;
        if (arrival > now && futureArrival.Arrival != arrival)
        {
            futureArrival = (arrival, now);
        }

        return now.Value - (arrival > now ? futureArrival.NoticedAt : arrival).Value;
    }

    /// <summary>Counts a failed read. Returns true if the file system has failed so many reads that the segment counts as corrupt.</summary>
    public bool CountFailedRead(IOException failure) =>
        failure is not (DiskFullException or { InnerException: DiskFullException }) && Interlocked.Increment(ref failedReads) >= 3;

    /// <summary>Takes a reader's reference. Returns false if the segment has been removed.</summary>
    public bool TryAcquire()
    {
        int seen = Volatile.Read(ref references);
        while (seen > 0)
        {
            int before = Interlocked.CompareExchange(ref references, seen + 1, seen);
            if (before == seen)
            {
                return true;
            }

            seen = before;
        }

        return false;
    }

    /// <summary>Releases a reference. The last release closes the files.</summary>
    public void Release()
    {
        if (Interlocked.Decrement(ref references) > 0)
        {
            return;
        }

        lock (gate)
        {
            file?.Dispose();
            file = null;
        }

        RecycleFile();
        Offsets.Dispose();
        Times.Dispose();
    }

    private void RecycleFile()
    {
        if (offeredTo is null)
        {
            return;
        }

        string name = SegmentName.Of(BaseOffset, SegmentName.Log) + SegmentName.Deleted;
        try
        {
            if (!offeredTo.Offer(name))
            {
                directory.Delete(name);
            }
        }
        catch (IOException)
        {
            // The file has the deleted suffix, so the next startup removes it.
        }
    }

    /// <summary>Indexes a batch that will be stored at <paramref name="position"/>. Writer only.</summary>
    public void Index(in RecordBatchHeader header, long position, ref long bytesSinceEntry, int intervalBytes)
    {
        if (header.MaxTimestamp > LargestTimestamp)
        {
            LargestTimestamp = header.MaxTimestamp;
        }

        if (position == 0 || bytesSinceEntry >= intervalBytes)
        {
            bytesSinceEntry = 0;
            Offsets.Add(header.BaseOffset.Value, (int)position);
            AddTime(header.BaseOffset);
        }

        bytesSinceEntry += header.TotalSize;
        lastBatch = new IndexEntry(header.BaseOffset.Value, (int)position);
    }

    /// <summary>Indexes the last batch and the end offset, so that recovery can tell a truncated segment from a compacted one. Writer only.</summary>
    public void IndexEnd(Offset end)
    {
        if (lastBatch.Value > 0 && lastBatch.Value < Size)
        {
            Offsets.Add(lastBatch.Key, lastBatch.Value);
        }

        AddTime(end);
        if (Size == 0 && end - BaseOffset <= int.MaxValue)
        {
            Times.Add(UnixMillis.None.Value, (int)(end - BaseOffset));
        }
    }

    /// <summary>
    /// Adds a time index entry: no record before this offset has a timestamp above the current maximum. The maximum may include the batch
    /// at this offset. A lookup for a later time starts at this batch. Writer only.
    /// </summary>
    private void AddTime(Offset offset)
    {
        if (!LargestTimestamp.IsNone && offset - BaseOffset <= int.MaxValue)
        {
            Times.Add(LargestTimestamp.Value, (int)(offset - BaseOffset));
        }
    }

    /// <summary>
    /// Returns the position from which to scan for <paramref name="offset"/>: that of a batch that starts at or before it.
    /// </summary>
    public long FloorPosition(Offset offset) => Floor(offset).Position;

    /// <summary>Like <see cref="FloorPosition"/>, with the base offset that the index has for the batch.</summary>
    public BatchStart Floor(Offset offset) =>
        Offsets.TryFloor(offset.Value, out IndexEntry entry) && entry.Value > 0 && entry.Value < Size
            ? new BatchStart(entry.Value, new Offset(entry.Key))
            : new BatchStart(0, BaseOffset);

    /// <summary>
    /// Gets a sealed segment's largest timestamp from the last time index entry, which points to the segment's end. Returns false if the
    /// index is corrupt or incomplete.
    /// </summary>
    public bool TryLastTime(out UnixMillis largest)
    {
        bool isComplete = !End.IsNone && Times.TryLast(out IndexEntry last) && last.Value == End - BaseOffset;
        largest = isComplete && Times.TryLast(out last) ? new UnixMillis(last.Key) : UnixMillis.None;
        return isComplete;
    }

    /// <summary>
    /// Deletes the segment's files. The first durable rename is the commit point. Current readers continue with their open handles. Writer
    /// only.
    /// </summary>
    /// <param name="spare">Receives the log file for recycling after its last reader has finished.</param>
    public void DeleteFiles(SpareSegment? spare = null)
    {
        string name = SegmentName.Of(BaseOffset, SegmentName.Log);
        Pin();
        directory.Rename(name, name + SegmentName.Deleted);
        directory.Sync();
        if (spare is null)
        {
            directory.Delete(name + SegmentName.Deleted);
        }
        else
        {
            offeredTo = spare;
        }

        directory.Delete(SegmentName.Of(BaseOffset, SegmentName.OffsetIndex));
        directory.Delete(SegmentName.Of(BaseOffset, SegmentName.TimeIndex));
    }

    /// <summary>
    /// Opens all files before they are deleted or replaced, so that a reader that holds a reference still reads this segment's data. Writer
    /// only.
    /// </summary>
    public void Pin()
    {
        _ = File;
        Offsets.Pin();
        Times.Pin();
    }

    /// <summary>Replaces corrupt or missing indexes with ones rebuilt in memory from the batches.</summary>
    public void RebuildIndexes(int intervalBytes)
    {
        SparseIndex offsets = NewIndex(directory, BaseOffset, isTime: false);
        SparseIndex times = NewIndex(directory, BaseOffset, isTime: true);
        UnixMillis largest = UnixMillis.None;
        long sinceEntry = intervalBytes;
        using BatchScanner scanner = new(File, 0, Size, isVerifying: false);
        while (scanner.Peek(out ReadOnlySpan<byte> batch) == ScanStatus.Batch)
        {
            RecordBatchHeader header = new(batch);
            largest = new UnixMillis(Math.Max(largest.Value, header.MaxTimestamp.Value));
            if (sinceEntry >= intervalBytes)
            {
                sinceEntry = 0;
                offsets.Add(header.BaseOffset.Value, (int)scanner.Position);
                times.Add(largest.Value, (int)(header.BaseOffset - BaseOffset));
            }

            sinceEntry += batch.Length;
            scanner.Advance(batch.Length);
        }

        if (!End.IsNone)
        {
            times.Add(largest.Value, (int)(End - BaseOffset));
        }

        (offsets.Arrival, times.Arrival) = (Offsets.Arrival, Times.Arrival);
        lock (gate)
        {
            Offsets.Dispose();
            Times.Dispose();
            Offsets = offsets;
            Times = times;
        }
    }
}
