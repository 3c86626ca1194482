using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage;

/// <content>Reads, which may run on any thread concurrently with the writer.</content>
public sealed partial class PartitionLog
{
    /// <summary>Extra bytes to read for the batches between an index entry and the requested offset.</summary>
    private const int ReadSlackBytes = 16 * 1024;

    /// <summary>A read of this size is treated as sequential: it either bypasses the page cache or triggers read-ahead.</summary>
    private const int LargeReadBytes = 256 * 1024;

    /// <summary>If a lookup must scan further than this from its index entry, the index is considered corrupt and is rebuilt.</summary>
    private const int MaxWalkBytes = 4 * 1024 * 1024;

    /// <summary>
    /// The maximum number of attempts when the segment list changes during a read. Each retry requires a concurrent roll or truncation.
    /// </summary>
    private const int MaxAttempts = 100;

    /// <summary>
    /// Reads whole batches, from the one that contains <paramref name="from"/> (including its earlier records) up to
    /// <paramref name="upTo"/>. The first batch is returned even if it exceeds <paramref name="maxBytes"/>. A batch that extends beyond
    /// <paramref name="upTo"/> is omitted. If no data is available yet, the result has no slices and no error.
    /// </summary>
    /// <param name="from">
    /// The first offset to read. A value outside <see cref="StartOffset"/> to <see cref="EndOffset"/> yields
    /// <see cref="ErrorCode.OffsetOutOfRange"/>.
    /// </param>
    /// <param name="upTo">The exclusive end offset, capped at <see cref="EndOffset"/>.</param>
    /// <param name="maxBytes">The maximum number of bytes to return; at least 1.</param>
    public LogRead Read(Offset from, Offset upTo, int maxBytes)
    {
        Invariant.Check(maxBytes > 0, "a read asks for bytes");
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            int seenTruncations = Volatile.Read(ref truncations);
            Offset end = EndOffset;
            if (from > end || from < StartOffset)
            {
                return LogRead.Failed(ErrorCode.OffsetOutOfRange, $"offset {from} is outside the range {StartOffset} to {end}", from);
            }

            Offset limit = Offset.Min(upTo, end);
            if (from >= limit)
            {
                return LogRead.Nothing(from);
            }

            if (cache.TryRead(from, limit, maxBytes, out Offset next) is BufferSlice[] cached)
            {
                return new LogRead(null, cached, next);
            }

            LogRead? read = ReadFromDisk(from, limit, maxBytes);
            if (read is LogRead found)
            {
                if (Volatile.Read(ref truncations) == seenTruncations && seenTruncations % 2 == 0)
                {
                    if (found.Error is { Code: ErrorCode.CorruptLog })
                    {
                        RecordCorruption(from);
                    }

                    return found;
                }

                foreach (BufferSlice slice in found.Slices)
                {
                    slice.Buffer.Release();
                }
            }

            Thread.Yield();
        }

        return LogRead.Failed(ErrorCode.OffsetNotAvailable, $"the log changed during every attempt to read offset {from}", from);
    }

    /// <inheritdoc cref="Cache.TailCache.DropIfIdle"/>
    public void DropIdleCache() => cache.DropIfIdle();

    /// <summary>
    /// Returns true if a read from this offset needs no disk I/O, because the data is in the tail cache or there is none. Only a hint; it
    /// may change at any time.
    /// </summary>
    public bool IsInMemory(Offset from)
    {
        Offset start = cache.Start;
        return from >= EndOffset || from < StartOffset || (!start.IsNone && from >= start);
    }

    /// <summary>Reads from the segments. Returns null if a segment was removed during the read; the caller then retries.</summary>
    private LogRead? ReadFromDisk(Offset from, Offset limit, int maxBytes)
    {
        Segment[] list = Volatile.Read(ref segments);
        for (int index = FindSegment(list, from); index < list.Length; index++)
        {
            Segment segment = list[index];
            if (!segment.TryAcquire())
            {
                return null;
            }

            try
            {
                LogRead read = ReadSegment(segment, from, limit, maxBytes);
                bool isBehindLastBatch =
                    read.Error is null && read.Slices.Count == 0 && index + 1 < list.Length && list[index + 1].BaseOffset < limit;
                if (!isBehindLastBatch)
                {
                    return read;
                }

                if (list[index + 1].BaseOffset > from && !MayHaveGaps(segment))
                {
                    return Corrupt(segment, from, segment.Size); // The end of the segment is missing; never skip a hole.
                }

                from = Offset.Max(from, list[index + 1].BaseOffset); // compaction left a gap at the end of this segment
            }
            catch (IOException failure) when (segment.CountFailedRead(failure))
            {
                return LogRead.Failed(ErrorCode.CorruptLog, $"offset {from} of {directory.Path} is unreadable: {failure.Message}", from);
            }
            finally
            {
                segment.Release();
            }
        }

        return LogRead.Nothing(from);
    }

    private LogRead ReadSegment(Segment segment, Offset from, Offset limit, int maxBytes)
    {
        long size = segment.Size;
        if (FindCorruption(segment, from) is CorruptRange damage)
        {
            return Corrupt(segment, from, damage.StartPosition);
        }

        long resume = ResumePosition(segment, from);
        BatchStart earliest = new(resume, resume == 0 ? segment.BaseOffset : Offset.None);
        BatchStart first = segment.Floor(from) is var floor && floor.Position > resume ? floor : earliest;
        long position = first.Position;
        int wanted = (int)Math.Min((long)maxBytes + ReadSlackBytes, size - position);
        if (wanted <= 0)
        {
            return LogRead.Nothing(from);
        }

        // Data written with direct I/O is not in the page cache until it is read, and most data is read only once (ADR 0012).
        bool isFirstLarge =
            wanted >= LargeReadBytes
            && options.WriteThrough
            && !segment.Verified.Contains(position + (wanted / 2), position + (wanted / 2) + 1);
        if (wanted >= LargeReadBytes && !isFirstLarge && position + wanted < size)
        {
            // Overlaps with reading and sending the current range.
            segment.File.Prefetch(position + wanted, Math.Min(wanted, size - position - wanted));
        }

        SharedBuffer buffer = SharedBuffer.Rent(wanted + (isFirstLarge ? ILogFile.ReadThroughSlackBytes : 0));
        try
        {
            (int start, int length) = isFirstLarge
                ? segment.File.ReadThrough(position, wanted, buffer.Span)
                : (0, segment.File.Read(position, buffer.Span));
            BufferSlice read = new(buffer, start, length);
            BatchRun run = new(read.Span, first, new(size, segment.End, MayHaveGaps(segment)), from, limit, maxBytes);
            // A stale index entry or a corrupt batch; scan to find out which.
            bool isMisled = run.Status == RunStatus.Bad && position > resume;
            if (run.Status == RunStatus.NeedsMore || isMisled)
            {
                buffer.Release();
                buffer = SharedBuffer.Rent(0);
                return ReadFarther(segment, isMisled ? earliest : run.Needed, from, limit, maxBytes);
            }

            return Finish(segment, read, position, run, from);
        }
        finally
        {
            buffer.Release();
        }
    }

    /// <summary>
    /// Handles a batch that starts after the bytes read or extends beyond them: finds it by scanning headers, then reads it in full.
    /// </summary>
    private LogRead ReadFarther(Segment segment, BatchStart first, Offset from, Offset limit, int maxBytes)
    {
        (long position, Offset expected) = first;
        long size = segment.Size;
        long start = position;
        Span<byte> header = stackalloc byte[RecordBatchLayout.HeaderSize];
        while (true)
        {
            if (position >= size)
            {
                return LogRead.Nothing(from);
            }

            if (
                segment.File.Read(position, header) != header.Length
                || !BatchScanner.TryMeasure(header, size - position, out int batchSize)
                || !BatchRun.Follows(new RecordBatchHeader(header), expected, from, MayHaveGaps(segment))
            )
            {
                return Corrupt(segment, from, position);
            }

            RecordBatchHeader view = new(header);
            if (view.NextOffset > from)
            {
                SharedBuffer buffer = SharedBuffer.Rent((int)Math.Min(Math.Max(batchSize + header.Length, maxBytes), size - position));
                try
                {
                    buffer.Truncate(segment.File.Read(position, buffer.Span));
                    BatchRun run = new(
                        buffer.Span,
                        new(position, expected),
                        new(size, segment.End, MayHaveGaps(segment)),
                        from,
                        limit,
                        maxBytes
                    );
                    return run.Status == RunStatus.NeedsMore
                        ? Corrupt(segment, from, position)
                        : Finish(segment, new BufferSlice(buffer, 0, buffer.Length), position, run, from);
                }
                finally
                {
                    buffer.Release();
                }
            }

            (position, expected) = (position + batchSize, view.NextOffset);
            if (position - start > MaxWalkBytes && start >= 0)
            {
                segment.RebuildIndexes(options.IndexIntervalBytes);
                (position, expected) = segment.Floor(from) is var floor && floor.Position > position ? floor : new(position, expected);
                start = long.MinValue / 2; // Rebuild the index at most once.
            }
        }
    }

    private LogRead Finish(Segment segment, in BufferSlice read, long position, in BatchRun run, Offset from)
    {
        if (run.Status == RunStatus.Bad)
        {
            return Corrupt(segment, from, position + run.BadAt);
        }

        int length = run.Length;
        Offset next = run.Next;
        if (length > 0)
        {
            // Bytes that were intact at an earlier read may have come from the disk again.
            length = Verify(read.Span.Slice(run.Start, length), ref next);
            segment.Verified.Add(position + run.Start, position + run.Start + length);
            if (length == 0)
            {
                return Corrupt(segment, from, position + run.Start);
            }
        }

        return length == 0
            ? LogRead.Nothing(from)
            : new LogRead(null, [new BufferSlice(read.Buffer.Retain(), read.Start + run.Start, length)], next);
    }

    /// <summary>
    /// Returns the length of the leading batches that have valid checksums. If one is invalid, sets <paramref name="next"/> to its base
    /// offset.
    /// </summary>
    private static int Verify(ReadOnlySpan<byte> batches, ref Offset next)
    {
        int at = 0;
        while (at < batches.Length)
        {
            RecordBatchHeader header = new(batches[at..]);
            int size = (int)header.TotalSize;
            if (!BatchScanner.HasValidCrc(batches.Slice(at, size)))
            {
                next = header.BaseOffset;
                return at;
            }

            at += size;
        }

        return at;
    }

    /// <summary>Records corruption at an offset for <see cref="FirstCorruptOffset"/>. Thread-safe.</summary>
    /// <remarks>Only the lowest offset is kept; higher ones are found again after it is repaired.</remarks>
    public void RecordCorruption(Offset at)
    {
        for (long known; (known = Volatile.Read(ref corruptionFoundAt)) < 0 || at.Value < known; )
        {
            if (Interlocked.CompareExchange(ref corruptionFoundAt, at.Value, known) == known)
            {
                OnCorruption?.Invoke();
                return;
            }
        }
    }

    private LogRead Corrupt(Segment segment, Offset from, long position) =>
        LogRead.Failed(
            ErrorCode.CorruptLog,
            $"offset {from}: corrupt data at position {position} of {directory.Path}/{SegmentName.Of(segment.BaseOffset, SegmentName.Log)}",
            from
        );

    /// <summary>Returns true if the segment may have been compacted. In any other segment, an offset gap is corruption.</summary>
    private bool MayHaveGaps(Segment segment) => segment.BaseOffset < Gaps.End;

    private CorruptRange? FindCorruption(Segment segment, Offset from)
    {
        foreach (CorruptRange range in Volatile.Read(ref corruptRanges))
        {
            if (range.SegmentBase == segment.BaseOffset && range.Start <= from && from < range.End)
            {
                return range;
            }
        }

        return null;
    }

    /// <summary>
    /// Returns the position after the last known corrupt range before the offset, because a scan cannot cross such a range.
    /// </summary>
    private long ResumePosition(Segment segment, Offset from)
    {
        long position = 0;
        foreach (CorruptRange range in Volatile.Read(ref corruptRanges))
        {
            if (range.SegmentBase == segment.BaseOffset && range.End <= from)
            {
                position = Math.Max(position, range.EndPosition);
            }
        }

        return position;
    }

    /// <summary>Index of the segment with the largest base offset not above <paramref name="offset"/>.</summary>
    private static int FindSegment(Segment[] list, Offset offset)
    {
        int low = 0;
        int high = list.Length - 1;
        while (low < high)
        {
            int middle = low + ((high - low + 1) / 2);
            if (list[middle].BaseOffset <= offset)
            {
                low = middle;
            }
            else
            {
                high = middle - 1;
            }
        }

        return low;
    }
}
