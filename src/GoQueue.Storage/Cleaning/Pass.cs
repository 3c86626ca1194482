using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage.Cleaning;

/// <summary>
/// One compaction pass. It first scans every batch header, to find each producer's last batch, and the keys of the dirty part. It then
/// copies the segments group by group. A pass that frees released records needs no scan.
/// </summary>
internal sealed class Pass : IDisposable
{
    private readonly PartitionLog log;
    private readonly LogCleanerOptions options;
    private readonly Segment[] segments;
    private readonly UnixMillis now;
    private readonly BatchCondition isAborted;
    private readonly KeyMap keys;
    private readonly Dictionary<ProducerId, Offset> lastBatches = [];
    private readonly Segment[] mapped;
    private readonly ReleasedOffsets? released;
    private CleanerState state;
    private IBatchFilter? retention;
    private CompactedSegmentWriter? writer;
    private BatchScanner? scanner;
    private Offset mappedUpTo;
    private Offset stateRecordHorizon = Offset.Zero; // A snapshot in the log supersedes these state records.
    private bool isMapFull;
    private readonly int seenTruncations;
    private long scanLimit;
    private Offset expected; // The lowest base offset of the next batch.
    private bool isProducerGone; // Applies to all batches in the segment being copied.
    private int index;

    public Pass(
        PartitionLog log,
        LogCleanerOptions options,
        CleanerState state,
        Segment[] segments,
        UnixMillis now,
        BatchCondition isAborted
    )
    {
        this.isAborted = isAborted;
        this.log = log;
        this.options = options;
        this.state = state;
        this.segments = segments;
        this.now = now;
        seenTruncations = log.Truncations;
        keys = new KeyMap(options.MaxKeys);
        mapped = log.AllSegments();
        mappedUpTo = segments[^1].End;
    }

    /// <param name="segments">They need not be adjacent.</param>
    public Pass(PartitionLog log, LogCleanerOptions options, Segment[] segments, UnixMillis now, ReleasedOffsets released)
        : this(log, options, CleanerState.Load(log.Directory), segments, now, static (in _) => false)
    {
        this.released = released;
        retention = new ReleaseFilter(released, log.Epochs.Entries);
        mappedUpTo = released.End;
    }

    /// <summary>True if the pass is waiting for the writer to swap a compacted file or record completion.</summary>
    public bool IsWaiting { get; private set; }

    /// <summary>After completion, true if the key map filled up before the whole dirty part was mapped.</summary>
    public bool HasMore { get; private set; }

    public Error? Problem { get; private set; }

    public CleanerStatus Work(long budgetBytes)
    {
        while (budgetBytes > 0)
        {
            if (IsWaiting)
            {
                return CleanerStatus.ReadyToSwap;
            }

            bool isGoingOn = retention is null ? Map(ref budgetBytes) : Copy(ref budgetBytes);
            if (Problem is not null)
            {
                return CleanerStatus.Blocked;
            }

            if (!isGoingOn)
            {
                return CleanerStatus.Idle;
            }
        }

        return IsWaiting ? CleanerStatus.ReadyToSwap : CleanerStatus.Working;
    }

    /// <summary>Performs the swap or completion on the writer. Returns false when the pass is over.</summary>
    /// <exception cref="Directories.DiskFullException">The log is unchanged.</exception>
    public bool TrySwap()
    {
        IsWaiting = false;
        if (log.Truncations != seenTruncations)
        {
            return false; // The copied data may have been truncated.
        }

        if (writer is null)
        {
            Complete();
            return false;
        }

        // A record is dropped because a later one with its key is committed, so persist the committed end first. Otherwise, after a restart
        // with a lower committed end, readers would see neither record.
        log.RequireCommitted(mappedUpTo);
        PersistGaps();
        if (!log.TrySwap(writer))
        {
            return false;
        }

        writer.Dispose();
        writer = null;
        return true;
    }

    public void Dispose()
    {
        EndSegment();
        retention?.Dispose();
        writer?.Dispose();
    }

    /// <summary>Scans all batches, including the active segment, which may contain a producer's last batch.</summary>
    private bool Map(ref long budget)
    {
        if (index == mapped.Length)
        {
            retention = new RecordRetention(
                keys,
                lastBatches,
                log.Epochs.Entries,
                mappedUpTo,
                state.TombstoneHorizon(now, options.TombstoneMillis),
                new UnixMillis(Math.Max(0, now.Value - options.TombstoneMillis)),
                stateRecordHorizon,
                isAborted
            )
            {
                HoldsTombstone = options.HoldsTombstone,
                KeepsExpiredFrom = options.KeepsExpiredFrom,
            };
            index = 0;
            return true;
        }

        Segment segment = mapped[index];
        bool isActive = segment.End.IsNone;
        if (!BeginSegment(segment, isVerifying: !isActive))
        {
            return false;
        }

        ScanStatus status = Peek(segment, out ReadOnlySpan<byte> batch);
        if (status != ScanStatus.Batch)
        {
            return NextSegment(segment, status, ref budget);
        }

        RecordBatchHeader header = new(batch);
        TrackProducer(header);
        if (header.IsControl && header.BaseOffset < mappedUpTo && RecordRetention.TypeOf(batch) == ControlRecordKey.StateSnapshot)
        {
            stateRecordHorizon = header.BaseOffset;
        }

        bool isDirty = header.BaseOffset < mappedUpTo && header.NextOffset > state.CleanedUpTo && !header.IsControl && !isAborted(header);
        if (isDirty && keys.IsFull)
        {
            mappedUpTo = header.BaseOffset; // the rest is for the next pass
            isMapFull = true;
        }
        else if (isDirty && !MapKeys(batch))
        {
            return false;
        }

        budget -= batch.Length;
        scanner!.Advance(batch.Length);
        return true;
    }

    private bool MapKeys(ReadOnlySpan<byte> batch)
    {
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out Error? error);
        if (error is not null)
        {
            Problem = error;
            return false;
        }

        if (TargetedBatch.GroupOf(batch) is not null)
        {
            return true; // A copy for one group must not replace the value that the other groups read.
        }

        foreach (Record record in reader)
        {
            if (!record.KeyIsNull && record.Offset >= state.CleanedUpTo)
            {
                keys.Put(record.Key, record.Offset);
            }
        }

        return true;
    }

    private void TrackProducer(in RecordBatchHeader header)
    {
        // a marker counts as a batch, other state records of a transaction do not
        bool hasSequence = !header.ProducerId.IsNone && (!header.IsControl || header.IsTransactional);
        if (hasSequence && (lastBatches.Count < options.MaxProducers || lastBatches.ContainsKey(header.ProducerId)))
        {
            lastBatches[header.ProducerId] = header.BaseOffset;
        }
    }

    private bool Copy(ref long budget)
    {
        if (index == segments.Length || segments[index].BaseOffset >= mappedUpTo)
        {
            EndGroup();
            IsWaiting = true; // for the swap, or for the completion
            return true;
        }

        Segment segment = segments[index];
        if (scanner is null && writer is not null && !FitsGroup(segment))
        {
            EndGroup();
            return true;
        }

        if (!BeginSegment(segment, isVerifying: true))
        {
            return false;
        }

        if (writer is null || writer.Sources is [] || writer.Sources[^1] != segment)
        {
            isProducerGone = segment.LastArrival is { IsNone: false } arrival && now.Value - arrival.Value >= options.EmptyBatchMillis;
            writer ??= new CompactedSegmentWriter(log.Directory, segment.BaseOffset, log.IndexIntervalBytes, now);
            writer.Sources.Add(segment);
        }

        ScanStatus status = Peek(segment, out ReadOnlySpan<byte> batch);
        if (status != ScanStatus.Batch)
        {
            return NextSegment(segment, status, ref budget);
        }

        if (!retention!.Filter(batch, isProducerGone).TryGet(out SharedBuffer? kept, out Error error))
        {
            Problem = error;
            return false;
        }

        if (kept is not null)
        {
            writer.Add(kept.Span);
            kept.Release();
        }

        budget -= batch.Length;
        scanner!.Advance(batch.Length);
        return true;
    }

    /// <summary>Ends a group of segments. A single unchanged segment needs no swap.</summary>
    private void EndGroup()
    {
        if (writer is { Sources: [Segment only] } && writer.Size == only.Size)
        {
            writer.Dispose();
            writer = null;
        }

        IsWaiting = writer is not null;
    }

    /// <summary>Durably records, before the first swap, that there may be gaps below the mapped offset.</summary>
    private void PersistGaps()
    {
        log.Gaps.RaiseReplayStart(released?.End ?? Offset.Zero);
        if (state.GapsBelow < mappedUpTo)
        {
            state = state with { GapsBelow = mappedUpTo };
            state.Store(log.Directory);
            log.Gaps.AllowBelow(mappedUpTo);
        }
    }

    /// <summary>Returns true if the segment can be merged into the current output within one segment's size and offset range.</summary>
    private bool FitsGroup(Segment segment) =>
        writer!.Sources[^1].End == segment.BaseOffset
        && writer.Size + segment.Size <= log.SegmentBytes
        && segment.End - writer.BaseOffset <= int.MaxValue
        && FitsMergeSpan(writer.Sources[0], segment);

    private bool FitsMergeSpan(Segment first, Segment last) =>
        options.MaxMergeSpanMillis == long.MaxValue
        || (
            !first.FirstArrival.IsNone
            && !last.LastArrival.IsNone
            && last.LastArrival.Value - first.FirstArrival.Value <= options.MaxMergeSpanMillis
        );

    private bool BeginSegment(Segment segment, bool isVerifying)
    {
        if (scanner is not null)
        {
            return true;
        }

        if (!segment.TryAcquire())
        {
            return false; // The segment has been removed; abandon the pass.
        }

        scanLimit = segment.Size;
        expected = segment.BaseOffset;
        scanner = new BatchScanner(segment.File, 0, scanLimit, isVerifying);
        return true;
    }

    /// <summary>Also verifies the base offset, which no checksum covers. A wrong offset would supersede the wrong records.</summary>
    private ScanStatus Peek(Segment segment, out ReadOnlySpan<byte> batch)
    {
        ScanStatus status;
        try
        {
            status = scanner!.Peek(out batch);
        }
        catch (IOException failure) when (segment.CountFailedRead(failure))
        {
            batch = default;
            return ScanStatus.Bad;
        }

        if (status != ScanStatus.Batch)
        {
            return status;
        }

        RecordBatchHeader header = new(batch);
        bool follows = BatchRun.Follows(header, expected, expected, mayHaveGaps: segment.BaseOffset < log.Gaps.End);
        if (!follows || (!segment.End.IsNone && header.NextOffset > segment.End))
        {
            return ScanStatus.Bad;
        }

        expected = header.NextOffset;
        return status;
    }

    private bool NextSegment(Segment segment, ScanStatus status, ref long budget)
    {
        if (status == ScanStatus.Bad || scanner!.Position < scanLimit)
        {
            if (log.Truncations != seenTruncations || seenTruncations % 2 != 0)
            {
                return false; // Truncated during the scan, not corrupt.
            }

            log.RecordCorruption(segment.End.IsNone || expected < segment.End ? expected : segment.BaseOffset);
            Problem = new Error(
                ErrorCode.CorruptLog,
                $"compaction stopped at position {scanner!.Position} of segment {segment.BaseOffset} in {log.Directory.Path}: the data "
                    + "is corrupt"
            );
            return false;
        }

        EndSegment();
        budget--;
        index++;
        return true;
    }

    private void EndSegment()
    {
        if (scanner is not null)
        {
            scanner.Dispose();
            scanner = null;
            (retention is null ? mapped : segments)[index].Release();
        }
    }

    private void Complete()
    {
        if (released is not null)
        {
            PersistGaps(); // restores a lost state file
            HashSet<Offset> copied = [.. segments.Select(static segment => segment.BaseOffset)];
            foreach (Segment segment in log.AllSegments().Where(segment => copied.Contains(segment.BaseOffset)))
            {
                segment.FreedOffsets = released.Count(segment.BaseOffset, segment.End);
            }

            return;
        }

        HasMore = isMapFull;
        state = state.WithPass(
            mappedUpTo,
            now,
            retention is RecordRetention { HasKeptTombstone: true } || isMapFull,
            options.TombstoneMillis
        );
        state.Store(log.Directory);
    }
}
