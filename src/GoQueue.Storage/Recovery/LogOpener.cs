using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Storage.Cleaning;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;
using GoQueue.Storage.Journal;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage.Recovery;

/// <summary>
/// Opens the files of a partition log. After a clean stop nothing is scanned. Otherwise everything from the flush checkpoint on is
/// verified: a batch is accepted only at exactly the next offset, with a valid checksum and a leader epoch that does not go back.
/// </summary>
internal sealed partial class LogOpener
{
    private readonly LogFolder directory;
    private readonly PartitionLogOptions options;
    private readonly UnixMillis now;
    private readonly List<CorruptRange> corruptRanges = [];
    private readonly List<Segment> segments = [];
    private readonly HashSet<Segment> foreign = [];
    private LeaderEpochs epochs = null!;
    private ScannedEpochs scannedEpochs = null!;
    private CleanerState cleaner = CleanerState.Empty;
    private Offset unverifiedGapAt = Offset.None;
    private long truncatedBytes;
    private long scannedBytes;
    private int scannedSegments;

    private LogOpener(LogFolder directory, PartitionLogOptions options, UnixMillis now)
    {
        this.directory = directory;
        this.options = options;
        this.now = now;
    }

    public static RecoveredLog Open(LogFolder directory, PartitionLogOptions options, JournaledEnd journaled, UnixMillis now) =>
        new LogOpener(directory, options, now).Run(journaled);

    private RecoveredLog Run(JournaledEnd journaled)
    {
        ThrowIfOlderFormat();
        Offset swapped = CleanerSwap.FinishInterrupted(directory);
        Sweep();
        epochs = LeaderEpochs.Load(directory, out bool hasLostEpochs);
        scannedEpochs = new ScannedEpochs(epochs, hasLostEpochs || options.TrustsBatchEpochs);
        cleaner = CleanerState.Load(directory);
        CheckpointEntry? marker = CleanMarker.TryRead(directory);
        FlushCheckpoint checkpoint = FlushCheckpoint.Open(directory);
        Truncation.FinishInterrupted(directory, checkpoint, epochs);
        ListSegments();
        MarkForeign();
        ReplaceLostCleanerState(checkpoint.Newest);
        if (segments.Find(segment => segment.BaseOffset == swapped && !segment.End.IsNone) is { } compacted)
        {
            SaveRebuiltIndexes(compacted);
        }

        MarkCompactedHoles(checkpoint.Newest);
        if (segments.Count == 0 && checkpoint.Newest is null && journaled.End == Offset.Zero)
        {
            segments.Add(Segment.Create(directory, options.FirstOffset));
            return Result(checkpoint, options.FirstOffset, wasClean: true, hasMarker: false);
        }

        if (
            checkpoint.Newest is null
            && epochs.Latest == LeaderEpoch.None
            && IsUntouched
            && !journaled.IsUncertain
            && journaled.End <= segments[0].BaseOffset
        )
        {
            AppendPreparation.Run(segments[0], 0, options, now);
            return Result(checkpoint, segments[0].BaseOffset, wasClean: true, hasMarker: false);
        }

        if (marker is CheckpointEntry end && MatchesFiles(end) && end.End >= options.KnownEnd)
        {
            AppendPreparation.Run(segments[^1], end.Position, options, now);
            RebuildEpochsWhen(hasLostEpochs);
            return Result(checkpoint, end.End, wasClean: true, hasMarker: true);
        }

        Offset recovered = Recover(checkpoint, hasLostEpochs, journaled);
        return Result(checkpoint, recovered, wasClean: false, hasMarker: false);
    }

    private RecoveredLog Result(FlushCheckpoint checkpoint, Offset end, bool wasClean, bool hasMarker) =>
        new(
            [.. segments],
            end,
            checkpoint,
            epochs,
            cleaner,
            hasMarker,
            new LogRecovery(
                wasClean,
                truncatedBytes,
                scannedSegments,
                scannedBytes,
                [.. corruptRanges.OrderBy(static range => range.Start)]
            )
            {
                CorruptEpochAt = scannedEpochs.CorruptAt,
                UnverifiedGapAt = unverifiedGapAt,
            }
        );

    /// <summary>
    /// Without the content of this file, any sealed segment may have been compacted. A log has no such file before its first pass.
    /// </summary>
    private void ReplaceLostCleanerState(CheckpointEntry? checkpoint)
    {
        if (!ReferenceEquals(cleaner, CleanerState.Empty) || segments.Count == 0)
        {
            return;
        }

        if (directory.Exists(CleanerState.FileName))
        {
            cleaner = cleaner with { GapsBelow = segments[^1].BaseOffset };
            cleaner.Store(directory);
        }
        else if (options.IsCompacted && checkpoint is { } flushed)
        {
            cleaner = cleaner with { GapsBelow = Offset.Min(flushed.SegmentBase, segments[^1].BaseOffset) };
        }
    }

    /// <summary>Checks the segments before the checkpoint, whose indexes are durable.</summary>
    private void MarkCompactedHoles(CheckpointEntry? checkpoint)
    {
        Offset below = Offset.Min(cleaner.GapsBelow, checkpoint?.SegmentBase ?? Offset.Zero);
        foreach (Segment segment in segments.SkipLast(1).Where(segment => segment.BaseOffset < below && !foreign.Contains(segment)))
        {
            if (CompactedHoles.Find(segment, out bool isLost) is not { } hole)
            {
                continue;
            }

            if (isLost)
            {
                MarkCorrupt(hole);
            }
            else if (segment.Size == 0 && options is { KnownEnd.Value: 0, IsInventoryLost: false } && !segment.Times.TryLast(out _))
            {
                SaveRebuiltIndexes(segment); // Earlier versions, which kept no inventory, did not index an empty segment.
            }
            else if (unverifiedGapAt.IsNone)
            {
                unverifiedGapAt = hole.Start;
            }
        }
    }

    /// <summary>Removes the obsolete files left by an interrupted replacement or deletion.</summary>
    private void Sweep()
    {
        foreach (string name in directory.FileNames)
        {
            if (
                name.EndsWith(SegmentName.Deleted, StringComparison.Ordinal)
                || name.EndsWith(FramedFile.TemporarySuffix, StringComparison.Ordinal)
                || IsOrphan(name)
            )
            {
                directory.Delete(name);
            }
        }
    }

    /// <summary>Returns true for an index without a segment. A later segment with the same name must not use it.</summary>
    private bool IsOrphan(string name) =>
        (
            SegmentName.TryParse(name, SegmentName.OffsetIndex, out Offset baseOffset)
            || SegmentName.TryParse(name, SegmentName.TimeIndex, out baseOffset)
        ) && !directory.Exists(SegmentName.Of(baseOffset, SegmentName.Log));

    private void ListSegments()
    {
        foreach (LogDirectoryEntry entry in directory.List())
        {
            if (!entry.IsDirectory && SegmentName.TryParse(entry.Name, SegmentName.Log, out Offset baseOffset))
            {
                if (segments.Count > 0)
                {
                    segments[^1].End = baseOffset;
                }

                segments.Add(Segment.Sealed(directory, baseOffset, entry.Length));
            }
        }
    }

    /// <summary>True if no data was ever written and no space preallocated.</summary>
    private bool IsUntouched => segments.Count == 1 && segments[0].Size == 0 && foreign.Count == 0;

    /// <summary>Returns true if the clean-shutdown marker matches the last segment and its length.</summary>
    private bool MatchesFiles(CheckpointEntry end) =>
        segments.Count > 0
        && segments[^1].BaseOffset == end.SegmentBase
        && segments[^1].Size == end.Position
        && !foreign.Contains(segments[^1]);

    private Offset Recover(FlushCheckpoint checkpoint, bool hasLostEpochs, JournaledEnd journaled)
    {
        directory.Delete(CleanMarker.FileName); // The marker is stale. The sync below makes its deletion durable before the log changes.
        CheckpointEntry from = StartOfScan(checkpoint.Newest);
        Offset end = Scan(from);
        Offset known = Offset.Max(checkpoint.Newest?.End ?? Offset.Zero, journaled.End);
        if (journaled.IsUncertain)
        {
            // The true end is unknown. At least one offset counts as lost, so that the corruption is reported and the replica is replaced.
            known = Offset.Max(Offset.Max(known, end.Next), CommittedEndFile.Load(directory));
        }

        if (segments.Count > 0 && foreign.Contains(segments[^1]))
        {
            end = SkipForeign(Offset.Max(known, CommittedEndFile.Load(directory)));
        }
        else if (known > end || segments.Count == 0)
        {
            SkipLost(end, known);
            end = known;
        }
        else
        {
            CutAndFlush(segments[^1], from);
        }

        segments[^1].LastArrival =
            segments[^1].Size > 0 ? ArrivalTimes.AfterCrash(segments[^1], options.AppendLimit, now) : UnixMillis.None;
        RebuildEpochsWhen(hasLostEpochs);
        epochs.TruncateTo(end);
        StateFiles.DeleteAbove(directory, end);
        directory.Sync();
        checkpoint.Write(new CheckpointEntry(end, segments[^1].BaseOffset, segments[^1].Size, options.UnflushedWindowBytes));
        return end;
    }

    /// <summary>
    /// Handles flushed data missing from the end of the log. The log keeps its end offset, so that offsets are never reused. The hole is
    /// marked corrupt, the rest of the segment is kept, and a new segment starts after the hole.
    /// </summary>
    private void SkipLost(Offset end, Offset next)
    {
        if (segments.Count > 0)
        {
            Segment last = segments[^1];
            last.File.Flush();
            last.End = next;
            MarkCorrupt(new CorruptRange(end, next, last.BaseOffset, last.Size, last.Size));
        }

        segments.Add(Segment.Create(directory, next));
    }

    /// <summary>Returns the checkpoint if it matches the files, or else the start of the first segment.</summary>
    private CheckpointEntry StartOfScan(CheckpointEntry? newest)
    {
        if (
            newest is CheckpointEntry entry
            && segments.Find(segment => segment.BaseOffset == entry.SegmentBase) is Segment found
            && (found.Size >= entry.Position || found == segments[^1])
        )
        {
            // A last segment shorter than the checkpoint has lost data, so verify all of it. Earlier segments were complete when the
            // checkpoint entered it.
            return found.Size >= entry.Position ? entry : entry with { End = found.BaseOffset, Position = 0 };
        }

        // Without a checkpoint, nothing is known to be flushed. A checkpoint beyond the data means that data is lost. In both cases, verify
        // everything.
        Offset start = segments.Count > 0 ? segments[0].BaseOffset : newest?.End ?? Offset.Zero;
        return new CheckpointEntry(start, start, 0, newest?.UnflushedWindow ?? options.UnflushedWindowBytes);
    }

    private Offset Scan(CheckpointEntry from)
    {
        Offset expected = from.End;
        for (
            int index = segments.FindIndex(segment => segment.BaseOffset == from.SegmentBase);
            index >= 0 && index < segments.Count;
            index++
        )
        {
            Segment segment = segments[index];
            if (segment.BaseOffset > expected && segment.BaseOffset > cleaner.GapsBelow)
            {
                Segment before = segments[index - 1];
                MarkCorrupt(new CorruptRange(expected, segment.BaseOffset, before.BaseOffset, before.Size, before.Size));
            }

            expected = Offset.Max(expected, segment.BaseOffset);
            if (foreign.Contains(segment))
            {
                expected = Offset.Max(expected, segment.End);
                continue;
            }

            long position = segment.BaseOffset == from.SegmentBase ? from.Position : 0;
            bool isLast = index == segments.Count - 1;
            if (isLast)
            {
                AppendPreparation.Run(segment, position, options, now);
            }

            expected = ScanSegment(
                segment,
                position,
                expected,
                isLast ? Offset.None : segments[index + 1].BaseOffset,
                from.UnflushedWindow
            );
            if (!isLast)
            {
                FinishSeal(segment, position);
            }
        }

        return expected;
    }

    /// <summary>
    /// Finishes sealing a segment after a crash interrupted a roll: trims the preallocated space and rebuilds the indexes. Its records were
    /// flushed before the next segment was created.
    /// </summary>
    private void FinishSeal(Segment segment, long position)
    {
        if (segment.File.Length != segment.Size)
        {
            segment.File.SetLength(segment.Size);
        }

        Rewrite(segment, position);
        segment.File.Flush();
        SaveRebuiltIndexes(segment);
    }

    private void SaveRebuiltIndexes(Segment segment)
    {
        segment.RebuildIndexes(options.IndexIntervalBytes);
        segment.LastArrival = ArrivalTimes.AfterCrash(segment, options.AppendLimit, now);
        foreach (SparseIndex index in new[] { segment.Offsets, segment.Times })
        {
            index.CutFile();
            index.SaveDurably();
            index.Unload();
        }
    }

    /// <summary>
    /// Verifies one segment from a position and returns the next expected offset. Sets the segment's size to the end of its valid data, or
    /// to the file's end if a corrupt range extends that far.
    /// </summary>
    private Offset ScanSegment(Segment segment, long position, Offset expected, Offset nextBase, int window)
    {
        bool isLast = nextBase.IsNone;
        bool isWhole = false; // True once a sealed segment has been scanned up to the next one's base offset.
        long limit = segment.File.Length;
        long sinceEntry = 0;
        LeaderEpoch epoch = expected.Value == 0 ? LeaderEpoch.None : epochs.EpochAt(new Offset(expected.Value - 1));
        scannedSegments++;
        using BatchScanner scanner = new(segment.File, position, limit, isVerifying: true);
        while (true)
        {
            ScanStatus status = scanner.Peek(out ReadOnlySpan<byte> batch);
            if (status == ScanStatus.Batch)
            {
                RecordBatchHeader header = new(batch);
                bool mayHaveGap = segment.BaseOffset < cleaner.GapsBelow;
                if ((header.BaseOffset == expected || (mayHaveGap && header.BaseOffset > expected)) && header.LeaderEpoch >= epoch)
                {
                    if (isLast)
                    {
                        segment.Index(header, scanner.Position, ref sinceEntry, options.IndexIntervalBytes);
                    }

                    epoch = scannedEpochs.Add(header);
                    expected = header.NextOffset;
                    scanner.Advance(batch.Length);
                    scannedBytes += batch.Length;
                    continue;
                }
            }

            if (scanner.Position >= limit || (!isLast && expected == nextBase))
            {
                isWhole = !isLast && expected == nextBase;
                break;
            }

            long bad = scanner.Position;
            GoodBatch? behind = TornTail.FindValidBatchAfter(segment.File, bad, limit, expected, epoch);
            if (
                behind is not GoodBatch good
                || (
                    isLast
                    && TornTail.IsUnwritten(segment.File, bad, good.Position, TornTail.DataEnd(segment.File, good.Position, limit), window)
                )
            )
            {
                if (isLast)
                {
                    truncatedBytes += TornTail.DataEnd(segment.File, bad, limit) - bad;
                    break;
                }

                MarkCorrupt(new CorruptRange(expected, nextBase, segment.BaseOffset, bad, limit));
                expected = nextBase;
                break;
            }

            MarkCorrupt(new CorruptRange(expected, good.BaseOffset, segment.BaseOffset, bad, good.Position));
            expected = good.BaseOffset;
            scanner.Advance((int)(good.Position - bad));
        }

        if (isLast || isWhole)
        {
            segment.Size = scanner.Position;
        }

        return expected;
    }

    private void CutAndFlush(Segment last, CheckpointEntry from)
    {
        if (last.File.Length != last.Size)
        {
            last.File.SetLength(last.Size);
        }

        Rewrite(last, last.BaseOffset == from.SegmentBase ? from.Position : 0);
        last.File.Flush(); // The verified data may have been only in the page cache.
        last.ReservedSize = last.Size;
        if (last.Size > 0 && last.CreatedAt.IsNone)
        {
            last.CreatedAt = now;
        }
    }

    /// <summary>
    /// Rewrites the data after the checkpoint, which is no more than was just scanned. After a failed fsync, Linux marks the pages clean:
    /// they are readable but not on disk, and another fsync would not write them. A new process cannot know whether that happened, so it
    /// always rewrites.
    /// </summary>
    private static void Rewrite(Segment last, long position)
    {
        using SharedBuffer buffer = SharedBuffer.Rent(1024 * 1024);
        while (position < last.Size)
        {
            Span<byte> chunk = buffer.Span[..(int)Math.Min(buffer.Length, last.Size - position)];
            Invariant.Check(last.File.Read(position, chunk) == chunk.Length, "the scanned part of a segment is there");
            last.File.Write(position, chunk);
            position += chunk.Length;
        }
    }

    /// <summary>Rebuilds a lost epoch list from the batch headers.</summary>
    private void RebuildEpochsWhen(bool hasLostEpochs)
    {
        if (!hasLostEpochs)
        {
            return;
        }

        foreach (Segment segment in segments)
        {
            using BatchScanner scanner = new(segment.File, 0, segment.Size, isVerifying: false);
            while (scanner.Peek(out ReadOnlySpan<byte> batch) == ScanStatus.Batch)
            {
                RecordBatchHeader header = new(batch);
                if (header.LeaderEpoch > epochs.Latest)
                {
                    epochs.Assign(header.LeaderEpoch, header.BaseOffset);
                }

                scanner.Advance(batch.Length);
            }
        }
    }

    private void MarkCorrupt(CorruptRange range)
    {
        if (range.End > range.Start)
        {
            corruptRanges.Add(range);
        }
    }
}
