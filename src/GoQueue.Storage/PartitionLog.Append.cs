using System.Runtime.InteropServices;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;
using GoQueue.Storage.Recovery;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage;

/// <content>Append, flush, roll and checkpoint: the writer's part.</content>
public sealed partial class PartitionLog
{
    private readonly List<ReadOnlyMemory<byte>> writeVector = [];
    private readonly List<BufferSlice> appending = [];
    private readonly ChunkedWriter chunks = new();
    private int pieceBytes = int.MaxValue;
    private bool hasCleanMarker;
    private long bytesSinceIndexEntry;
    private long unflushedBytes;
    private long flushedSinceCheckpoint;

    /// <summary>
    /// The chunk size for direct writes and for zero-filling recycled segments; a multiple of 512. A flush of another file waits for all
    /// in-flight writes, so flushing each chunk limits that wait to one chunk. Unlimited by default. Set by the writer.
    /// </summary>
    public int PieceBytes
    {
        get => Volatile.Read(ref pieceBytes);
        set => Volatile.Write(ref pieceBytes, value);
    }

    /// <summary>
    /// Appends whole stamped batches, consecutive from <see cref="EndOffset"/>, with one vectored write (several only when they do not fit
    /// one segment or the unflushed window). Takes its own references for the tail cache. Readers see the batches when it returns; they
    /// are durable after the next <see cref="Flush"/>.
    /// </summary>
    /// <param name="batches">At least one; each buffer is one batch with base offset and leader epoch set.</param>
    /// <param name="now">Wall-clock time, for rolling by age.</param>
    /// <exception cref="DiskFullException">
    /// The disk is full. The failing write appended nothing, and the log is usable again once space is free.
    /// </exception>
    /// <exception cref="DamagedLogException">The file was truncated externally; <see cref="IsFailed"/> is now true.</exception>
    /// <exception cref="IOException">The disk failed; <see cref="IsFailed"/> is true from now on.</exception>
    public void Append(ReadOnlySpan<SharedBuffer> batches, UnixMillis now)
    {
        CheckUsable();
        appending.Clear();
        foreach (SharedBuffer batch in batches)
        {
            appending.Add(new BufferSlice(batch, 0, batch.Length));
        }

        CheckSequence(EndOffset, mayHaveGaps: false);
        Append(now);
        foreach (SharedBuffer batch in batches)
        {
            RecordBatchHeader header = new(batch.Span);
            cache.Add(header.BaseOffset, header.NextOffset, batch);
        }
    }

    /// <summary>
    /// Appends stamped batches from the leader, starting at <see cref="EndOffset"/>. The leader's compaction may have left offset gaps. The
    /// batches override any empty epochs at the end of this log (E5). Followers serve no reads, so the tail cache stays empty and the
    /// buffer can be reused for the next response.
    /// </summary>
    /// <param name="run">
    /// The batches. The caller has validated their structure and checksums, and that offsets and epochs never decrease.
    /// </param>
    /// <param name="now">Wall-clock time, for rolling by age.</param>
    /// <exception cref="DiskFullException">The disk is full. The failing write appended nothing.</exception>
    /// <exception cref="IOException">The disk failed; <see cref="IsFailed"/> is true from now on.</exception>
    public void AppendReplicated(BufferSlice run, UnixMillis now)
    {
        CheckUsable();
        appending.Clear();
        bool hasGaps = false;
        Offset expected = EndOffset;
        for (int at = 0; at < run.Length; )
        {
            RecordBatchHeader header = new(run.Span[at..]);
            hasGaps |= header.BaseOffset > expected;
            expected = header.NextOffset;
            appending.Add(new BufferSlice(run.Buffer, run.Start + at, (int)header.TotalSize));
            at += (int)header.TotalSize;
        }

        Epochs.DropContradicting(new RecordBatchHeader(run.Span).LeaderEpoch, EndOffset);
        CheckSequence(EndOffset, mayHaveGaps: true);
        if (hasGaps)
        {
            Gaps.RaiseEnd(expected);
        }

        cache.DropBelow(EndOffset);
        Append(now);
    }

    /// <summary>
    /// Durably removes epochs above <paramref name="epoch"/> that start at the log end, before an append in that epoch (E5). For logs in
    /// which every epoch starts with a record, so such epochs must have been emptied by a truncation.
    /// </summary>
    /// <exception cref="DiskFullException">The disk is full. Nothing changed.</exception>
    public void ForgetEpochsAbove(LeaderEpoch epoch)
    {
        CheckUsable();
        Epochs.DropContradicting(epoch, EndOffset);
    }

    private void Append(UnixMillis now)
    {
        ReadOnlySpan<BufferSlice> batches = CollectionsMarshal.AsSpan(appending);
        try
        {
            RemoveCleanMarker();
            while (!batches.IsEmpty)
            {
                int taken = TakeForOneWrite(batches, now);
                Write(batches[..taken], now);
                batches = batches[taken..];
            }
        }
        catch (IOException cause) when (cause is not DiskFullException)
        {
            Fail(cause);
            throw;
        }
        finally
        {
            appending.Clear();
        }
    }

    /// <summary>True if a retired segment is waiting to be recycled by <see cref="PrepareSpare"/>. Writer only.</summary>
    public bool WantsSpare => spare.CanPrepare && spare.KeepIf(options.MayKeepSpare());

    /// <summary>
    /// Zero-fills a retired segment for reuse as the next one, concurrently with the writer (ADR 0006). Blocks on disk I/O. A failure is
    /// harmless.
    /// </summary>
    public void PrepareSpare() => spare.Prepare(options.SegmentBytes + SegmentHeader.Size, () => PieceBytes, options.Disk);

    /// <summary>Flushes what was appended; then <see cref="FlushedOffset"/> equals <see cref="EndOffset"/>.</summary>
    /// <exception cref="FlushFailedException">The log has failed, and the content on disk is unknown.</exception>
    /// <exception cref="DamagedLogException">
    /// The file was truncated externally. The flushed offset does not advance, and the log has failed.
    /// </exception>
    public void Flush()
    {
        CheckUsable();
        if (unflushedBytes == 0)
        {
            Volatile.Write(ref flushedOffset, endOffset);
            return;
        }

        try
        {
            FlushActive();
            if (flushedSinceCheckpoint >= options.CheckpointBytes && Volatile.Read(ref unsealed) is null)
            {
                WriteCheckpoint();
            }
        }
        catch (IOException cause)
        {
            Fail(cause);
            throw;
        }
    }

    private void CheckSequence(Offset expected, bool mayHaveGaps)
    {
        LeaderEpoch epoch = Epochs.Latest;
        foreach (BufferSlice batch in CollectionsMarshal.AsSpan(appending))
        {
            RecordBatchHeader header = new(batch.Span);
            Invariant.Check(
                header.BaseOffset == expected || (mayHaveGaps && header.BaseOffset > expected),
                "batches are appended at the end of the log",
                expected.Value,
                header.BaseOffset.Value
            );
            Invariant.Check(header.TotalSize == batch.Length, "a buffer holds exactly one batch", batch.Length, header.TotalSize);
            Invariant.Check(header.LastOffsetDelta >= 0, "a batch covers at least one offset", 0, header.LastOffsetDelta);
            Invariant.Check(header.LeaderEpoch.Value >= 0, "batches are stamped with a leader epoch", 0, header.LeaderEpoch.Value);
            Invariant.Check(header.LeaderEpoch >= epoch, "leader epochs do not go back in a log", epoch.Value, header.LeaderEpoch.Value);
            epoch = header.LeaderEpoch;
            expected = header.NextOffset;
        }
    }

    /// <summary>
    /// Returns how many batches fit the active segment and the unflushed window. Rolls or flushes first if necessary, so that at least one
    /// fits.
    /// </summary>
    private int TakeForOneWrite(ReadOnlySpan<BufferSlice> batches, UnixMillis now)
    {
        Segment active = Active;
        Offset last = new RecordBatchHeader(batches[0].Span).LastOffset;
        bool isFull = active.Size + batches[0].Length > options.SegmentBytes || last - active.BaseOffset > int.MaxValue;
        if (active.Size > 0 && (isFull || IsAged(active, now)))
        {
            Roll();
            active = Active;
        }

        if (unflushedBytes > 0 && unflushedBytes + batches[0].Length > options.UnflushedWindowBytes)
        {
            FlushActive();
        }

        int taken = 1;
        long bytes = batches[0].Length;
        while (
            taken < batches.Length
            && active.Size + bytes + batches[taken].Length <= options.SegmentBytes
            && unflushedBytes + bytes + batches[taken].Length <= options.UnflushedWindowBytes
            && new RecordBatchHeader(batches[taken].Span).LastOffset - active.BaseOffset <= int.MaxValue
        )
        {
            bytes += batches[taken].Length;
            taken++;
        }

        return taken;
    }

    /// <summary>Returns whether an append of this size would start a new segment. Writer only.</summary>
    public bool WouldRoll(long bytes, UnixMillis now) => Active.Size + bytes > options.SegmentBytes || IsAged(Active, now);

    private bool IsAged(Segment active, UnixMillis now) =>
        !active.CreatedAt.IsNone && now.Value - active.CreatedAt.Value >= options.SegmentMillis;

    private void Write(ReadOnlySpan<BufferSlice> batches, UnixMillis now)
    {
        Segment active = Active;
        long bytes = 0;
        writeVector.Clear();
        BufferSlice part = batches[0] with { Length = 0 };
        foreach (BufferSlice batch in batches)
        {
            RecordBatchHeader header = new(batch.Span);
            if (header.LeaderEpoch > Epochs.Latest)
            {
                Epochs.Assign(header.LeaderEpoch, header.BaseOffset);
            }

            // Adjacent batches in one buffer become one element of the vector.
            bool isNext = batch.Buffer == part.Buffer && batch.Start == part.Start + part.Length;
            if (!isNext)
            {
                writeVector.Add(part.Memory);
                part = batch with { Length = 0 };
            }

            part = part with { Length = part.Length + batch.Length };
            bytes += batch.Length;
        }

        writeVector.Add(part.Memory);

        RequireNotTruncated(active); // Writing past the end of a truncated file would leave an undetected hole of zeros.
        Reserve(active, active.Size + bytes);
        if (Journal?.TryBuffer(active, batches, bytes) != true)
        {
            WriteToFile(active, bytes);
        }

        Publish(active, batches, bytes, now);
    }

    private void WriteToFile(Segment active, long bytes)
    {
        active.File.Drain();
        try
        {
            if (options.WriteThrough)
            {
                chunks.Write(active, writeVector, bytes, PieceBytes);
            }
            else
            {
                active.File.Write(active.Size, writeVector);
            }
        }
        catch (DiskFullException)
        {
            // Truncate any partial write, so that a later, shorter write is followed by zeros and not by bytes that look like a batch.
            active.File.SetLength(active.Size);
            active.ReservedSize = active.Size;
            throw;
        }
    }

    private void Publish(Segment active, ReadOnlySpan<BufferSlice> batches, long bytes, UnixMillis now)
    {
        long position = active.Size;
        if (position == 0)
        {
            active.CreatedAt = now;
            active.Offsets.Arrival = now;
        }

        active.LastArrival = now;

        Offset end = EndOffset;
        foreach (BufferSlice batch in batches)
        {
            RecordBatchHeader header = new(batch.Span);
            active.Index(header, position, ref bytesSinceIndexEntry, options.IndexIntervalBytes);
            position += batch.Length;
            end = header.NextOffset;
        }

        unflushedBytes += bytes;
        active.Size = position;
        Volatile.Write(ref endOffset, end.Value);
    }

    /// <summary>Extends the file ahead of the writes, in steps that double, so that a small partition stays small.</summary>
    private void Reserve(Segment active, long needed)
    {
        if (options.ReserveBytes == 0 || needed <= active.ReservedSize)
        {
            active.ReservedSize = Math.Max(active.ReservedSize, needed);
            return;
        }

        // A segment that follows a large one will probably be large too.
        long step = options.ReserveStepAt(Math.Max(active.ReservedSize, segments.Length > 1 ? segments[^2].Size : 0));
        long target = Math.Max(needed, Math.Min(active.ReservedSize + step, Math.Max(options.SegmentBytes, needed)));
        target = options.Disk.AllowsPreallocation(target - active.ReservedSize) ? target : needed;
        try
        {
            active.File.Reserve(target);
        }
        catch (DiskFullException) when (target > needed)
        {
            active.File.Reserve(needed); // Use the last free space, even if a full step does not fit.
            target = needed;
        }

        active.ReservedSize = target;
    }

    private void FlushActive()
    {
        Segment active = Active;
        if (active.File.HasBufferedTail)
        {
            RequireNotTruncated(active);
            active.File.Drain();
        }

        active.File.Flush();
        RequireNotTruncated(active); // before anything counts as durable
        active.FlushedSize = active.Size;
        flushedSinceCheckpoint += unflushedBytes;
        unflushedBytes = 0;
        Volatile.Write(ref flushedOffset, endOffset);
        Journal?.SegmentFlushed();
    }

    /// <summary>
    /// Starts a new segment at the end offset. The old one is flushed before the new file appears, so only the last segment can have a torn
    /// tail. <see cref="FinishRoll"/> does the rest in the background.
    /// </summary>
    private void Roll()
    {
        RequireRollFinished(); // At most one roll may be unfinished. This waits only on a very slow disk.
        Segment sealing = Active;
        if (unflushedBytes > 0)
        {
            FlushActive();
        }

        Segment next = Segment.Create(directory, EndOffset, spare, sealing); // If the disk is full, the old segment stays active.
        sealing.IndexEnd(EndOffset);
        sealing.End = next.BaseOffset;
        bytesSinceIndexEntry = 0;
        Volatile.Write(ref segments, [.. segments, next]);
        Volatile.Write(ref unsealed, sealing);
    }

    private void WriteCheckpoint()
    {
        Segment active = Active;
        Invariant.Check(unflushedBytes == 0, "only flushed data is checkpointed");
        active.Offsets.TrySave();
        active.Times.TrySave();
        try
        {
            checkpoint.Write(new CheckpointEntry(EndOffset, active.BaseOffset, active.Size, options.UnflushedWindowBytes));
            flushedSinceCheckpoint = 0;
            Volatile.Write(ref checkpointedSegment, active.BaseOffset.Value);
        }
        catch (DiskFullException)
        {
            // Possible only on copy-on-write file systems. The previous checkpoint remains valid, and the next flush retries.
        }
    }

    /// <summary>
    /// Durably removes the clean-shutdown marker before the log changes, so that a later crash is not mistaken for a clean shutdown
    /// (storage rule 8).
    /// </summary>
    private void RemoveCleanMarker()
    {
        if (hasCleanMarker)
        {
            directory.Delete(CleanMarker.FileName);
            directory.Sync();
            hasCleanMarker = false;
        }
    }

    private void CloseCleanly()
    {
        if (hasCleanMarker)
        {
            return; // untouched since it was opened
        }

        try
        {
            RequireRollFinished();
            Segment active = Active;
            RequireNotTruncated(active); // SetLength would pad an externally truncated file with zeros.
            active.File.Drain(); // first, because a direct write pads the file
            active.File.SetLength(active.Size);
            active.ReservedSize = active.Size;
            FlushActive();
            Journal?.Detach();
            WriteCheckpoint();
            CleanMarker.Write(directory, new CheckpointEntry(EndOffset, active.BaseOffset, active.Size, options.UnflushedWindowBytes));
        }
        catch (DiskFullException)
        {
            // No disk space for the marker. Everything is flushed, so the next startup only verifies the tail.
        }
        catch (DamagedLogException)
        {
            // Write no marker, so that the next startup runs recovery.
        }
    }
}
