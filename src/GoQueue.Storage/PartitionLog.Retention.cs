using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;
using GoQueue.Storage.Recovery;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage;

/// <content>Retention, truncation and deletion, performed by the writer.</content>
public sealed partial class PartitionLog
{
    /// <summary>The offset from which an object store has the records before <see cref="StartOffset"/>, if any. Writer only.</summary>
    public Offset TieredStart { get; set; } = new(long.MaxValue);

    /// <summary>The first offset on disk or in the object store. Writer only.</summary>
    public Offset FirstRetained => Offset.Min(StartOffset, TieredStart);

    /// <summary>
    /// This replica's stored promised start, clamped between <see cref="FirstRetained"/> and <see cref="EndOffset"/>. Writer only.
    /// </summary>
    public Offset PromisedStart => Offset.Max(FirstRetained, Offset.Min(logStart.Promised, EndOffset));

    /// <summary>
    /// The partition's last stored log start offset, clamped between <see cref="FirstRetained"/> and <see cref="EndOffset"/>. Writer only.
    /// </summary>
    public Offset ReportedStart => Offset.Max(FirstRetained, Offset.Min(logStart.Reported, EndOffset));

    /// <summary>The offset up to which this replica has recorded that it may delete segments. Writer only.</summary>
    public Offset StoredStart => logStart.Promised;

    /// <summary>Persists the promised start and the log start offset if either has increased. Writer only.</summary>
    /// <exception cref="DiskFullException">The disk is full. The previous values remain.</exception>
    /// <exception cref="IOException">The disk failed; <see cref="IsFailed"/> is true from now on.</exception>
    public void PersistStart(Offset promised, Offset told)
    {
        CheckUsable();
        if (promised <= PromisedStart && told <= ReportedStart)
        {
            return;
        }

        LogStartFile next = new(Offset.Max(promised, logStart.Promised), Offset.Max(told, logStart.Reported));
        try
        {
            next.Store(directory);
            logStart = next;
        }
        catch (IOException cause) when (cause is not DiskFullException)
        {
            Fail(cause);
            throw;
        }
    }

    /// <summary>
    /// Returns the start offset that the log would have after retention (see <see cref="ApplyRetention"/>), counting a fully expired active
    /// segment. Changes nothing. Writer only.
    /// </summary>
    public Offset FindExpired(long retentionMillis, long retentionBytes, Offset notBeyond, UnixMillis now)
    {
        CheckUsable();
        Segment active = Active;
        int expired = CountExpired(retentionMillis, retentionBytes, notBeyond, now);
        bool isAll =
            expired == segments.Length - 1 && active.Size > 0 && EndOffset <= notBeyond && IsExpired(expired, retentionMillis, now);
        return isAll ? EndOffset : segments[expired].BaseOffset;
    }

    /// <summary>
    /// Like <see cref="FindExpired"/>, but first seals a fully expired active segment, disk space permitting, so that later appends do not
    /// keep it alive. Deletes nothing.
    /// </summary>
    /// <exception cref="IOException">The disk failed; <see cref="IsFailed"/> is true from now on.</exception>
    public Offset SealExpired(long retentionMillis, long retentionBytes, Offset notBeyond, UnixMillis now)
    {
        CheckUsable();
        try
        {
            SealActiveIfExpired(retentionMillis, notBeyond, now);
            return segments[CountExpired(retentionMillis, retentionBytes, notBeyond, now)].BaseOffset;
        }
        catch (IOException cause) when (cause is not DiskFullException)
        {
            Fail(cause);
            throw;
        }
    }

    /// <summary>
    /// Seals the active segment if it is old enough, as the next append would. Otherwise an idle compacted topic would never remove its
    /// most recently deleted keys. Writer only.
    /// </summary>
    /// <exception cref="IOException">The disk failed; <see cref="IsFailed"/> is true from now on.</exception>
    public void SealAged(UnixMillis now) => SealActive(ifAgedAt: now);

    /// <summary>Like <see cref="SealAged"/>. Without a time, the age of the segment does not matter.</summary>
    public void SealActive(UnixMillis? ifAgedAt = null)
    {
        CheckUsable();
        try
        {
            if (Active.Size > 0 && (ifAgedAt is not { } now || IsAged(Active, now)))
            {
                SealUnlessDiskFull();
            }
        }
        catch (IOException cause) when (cause is not DiskFullException)
        {
            Fail(cause);
            throw;
        }
    }

    /// <summary>Whether <see cref="DeleteBelow"/> would remove something. Writer only; changes nothing.</summary>
    public bool HasSegmentsBelow(Offset start)
    {
        CheckUsable();
        return segments.Length > 1 ? segments[1].BaseOffset <= start : Active.Size > 0 && EndOffset <= start;
    }

    /// <summary>Deletes the segments that end at or before <paramref name="start"/>. An active segment that does is sealed first.</summary>
    /// <returns>The new start offset.</returns>
    public Offset DeleteBelow(Offset start)
    {
        CheckUsable();
        try
        {
            if (Active.Size > 0 && EndOffset <= start)
            {
                SealUnlessDiskFull();
            }

            FinishRoll();
            int count = 0;
            while (count < segments.Length - 1 && segments[count + 1].BaseOffset <= start && segments[count] != unsealed)
            {
                count++;
            }

            DeleteOldest(count);
            return StartOffset;
        }
        catch (IOException cause) when (cause is not DiskFullException)
        {
            Fail(cause);
            throw;
        }
    }

    /// <summary>
    /// Deletes the oldest sealed segments whose last append is older than <paramref name="retentionMillis"/>, or without which the log
    /// still holds <paramref name="retentionBytes"/>. A fully expired active segment is sealed first.
    /// </summary>
    /// <param name="retentionMillis">The retention time in milliseconds since arrival; negative for unlimited.</param>
    /// <param name="retentionBytes">The retention size in bytes; negative for unlimited.</param>
    /// <param name="notBeyond">The upper bound for the new start offset (high watermark, pending schedules).</param>
    /// <param name="now">Wall-clock time.</param>
    /// <returns>The new start offset.</returns>
    public Offset ApplyRetention(long retentionMillis, long retentionBytes, Offset notBeyond, UnixMillis now)
    {
        CheckUsable();
        try
        {
            SealActiveIfExpired(retentionMillis, notBeyond, now);
            DeleteOldest(CountExpired(retentionMillis, retentionBytes, notBeyond, now));
            return StartOffset;
        }
        catch (IOException cause) when (cause is not DiskFullException)
        {
            Fail(cause);
            throw;
        }
    }

    /// <summary>
    /// Removes all records from <paramref name="end"/> on, with the epochs, snapshots and index entries that refer to them
    /// (docs/internals/rules.md E8). A batch that contains <paramref name="end"/> is removed entirely. Crash-safe: an intent file is
    /// written first, and recovery finishes an interrupted truncation.
    /// </summary>
    /// <exception cref="DiskFullException">The disk is too full for the intent file. The log is unchanged.</exception>
    /// <exception cref="IOException">The disk failed; <see cref="IsFailed"/> is true from now on.</exception>
    public void TruncateTo(Offset end)
    {
        CheckUsable();
        Invariant.Check(end >= StartOffset, "a log is not truncated below its start", StartOffset.Value, end.Value);
        if (end >= EndOffset)
        {
            return;
        }

        Flush();
        RequireRollFinished();
        try
        {
            RemoveCleanMarker();
            Journal?.Detach(); // Otherwise a replay could restore the truncated records.
            Segment target = segments[FindSegment(segments, end)];
            RequireNotTruncated(target); // SetLength would pad an externally truncated file with zeros.
            (long position, Offset cut) = Truncation.FindCut(target.File, target.FloorPosition(end), target.Size, target.BaseOffset, end);
            Truncation.Begin(directory, Epochs, end, cut);
            Interlocked.Increment(ref truncations);
            TruncateFiles(target, position, cut);
            Interlocked.Increment(ref truncations);
        }
        catch (IOException cause) when (cause is not DiskFullException || truncations % 2 == 1)
        {
            Fail(cause);
            throw;
        }
    }

    /// <summary>
    /// Durably copies all batches from <paramref name="from"/> on to <c>lost-{from}-{end}-{epoch}.batches</c> in the log directory. Called
    /// before a truncation removes committed records. The copy is for operators; recovery ignores it. It is skipped if the disk is full.
    /// </summary>
    /// <returns>The file name, or null if the disk is full.</returns>
    public string? KeepCopy(Offset from)
    {
        // Offsets are reused after a truncation. With the epoch in the name, a retry replaces its own copy, but a later loss does not.
        LeaderEpoch lastEpoch = Epochs.EpochAt(new Offset(EndOffset.Value - 1));
        string name = $"lost-{from}-{EndOffset}-{lastEpoch}.batches";
        try
        {
            directory.Delete(name);
            using ILogFile copy = directory.Create(name);
            long position = 0;
            while (from < EndOffset)
            {
                LogRead read = Read(from, EndOffset, 1 << 20);
                if (read.Error is not null || read.Slices.Count == 0)
                {
                    break;
                }

                foreach (BufferSlice slice in read.Slices)
                {
                    copy.Write(position, [slice.Memory]);
                    position += slice.Length;
                    slice.Buffer.Release();
                }

                from = read.NextOffset;
            }

            copy.Flush();
            directory.Sync();
            return name;
        }
        catch (DiskFullException)
        {
            directory.Delete(name);
            return null;
        }
    }

    /// <summary>
    /// Deletes the log in <paramref name="name"/>: renamed durably first, so that an interrupted deletion is finished by
    /// <see cref="SweepDeleted"/>.
    /// </summary>
    public static void Delete(ILogDirectory parent, string name)
    {
        if (!parent.Exists(name))
        {
            return;
        }

        string tombstone = name + SegmentName.Deleted;
        parent.DeleteSubdirectory(tombstone);
        parent.Rename(name, tombstone);
        parent.Sync();
        parent.DeleteSubdirectory(tombstone);
    }

    /// <summary>At start: finishes interrupted deletions of logs in <paramref name="parent"/>.</summary>
    public static void SweepDeleted(ILogDirectory parent)
    {
        foreach (LogDirectoryEntry entry in parent.List())
        {
            if (entry.IsDirectory && entry.Name.EndsWith(SegmentName.Deleted, StringComparison.Ordinal))
            {
                parent.DeleteSubdirectory(entry.Name);
            }
        }
    }

    private void SealActiveIfExpired(long retentionMillis, Offset notBeyond, UnixMillis now)
    {
        if (Active.Size > 0 && EndOffset <= notBeyond && IsExpired(segments.Length - 1, retentionMillis, now))
        {
            SealUnlessDiskFull();
        }

        FinishRoll();
    }

    private void DeleteOldest(int count)
    {
        for (int index = 0; index < count; index++)
        {
            // Delete durably one at a time, oldest first, so that a crash leaves no hole.
            Segment oldest = segments[0];
            Volatile.Write(ref segments, segments[1..]);
            bool isWorthRecycling = oldest.Size >= options.SegmentBytes / 4; // A spare always has the full segment size.
            oldest.DeleteFiles(spare.KeepIf(options.MayKeepSpare()) && isWorthRecycling ? spare : null);
            oldest.Release();
        }

        if (count > 0)
        {
            Epochs.RaiseStart(StartOffset);
        }
    }

    /// <summary>Rolls the active segment unless the disk is full. Earlier segments can be deleted regardless, which frees space.</summary>
    private void SealUnlessDiskFull()
    {
        try
        {
            RemoveCleanMarker();
            Roll();
        }
        catch (DiskFullException)
        {
            // the next round tries again
        }
    }

    private void TruncateFiles(Segment target, long position, Offset newEnd)
    {
        int index = Array.IndexOf(segments, target);
        Segment[] dropped = segments[(index + 1)..];
        Volatile.Write(ref endOffset, newEnd.Value);
        Volatile.Write(ref flushedOffset, newEnd.Value);
        cache.TruncateTo(newEnd);
        Volatile.Write(ref segments, segments[..(index + 1)]);
        checkpoint.Write(new CheckpointEntry(newEnd, target.BaseOffset, position, options.UnflushedWindowBytes));
        Volatile.Write(ref checkpointedSegment, target.BaseOffset.Value);
        for (int last = dropped.Length - 1; last >= 0; last--)
        {
            dropped[last].DeleteFiles();
            dropped[last].Release();
        }

        target.Verified.Clear();
        target.Checksum = null;
        target.End = Offset.None;
        target.Size = position;
        target.FlushedSize = position;
        target.File.SetLength(position);
        target.File.Flush();
        AppendPreparation.Run(target, position, options, UnixMillis.None);
        bytesSinceIndexEntry = options.IndexIntervalBytes;
        flushedSinceCheckpoint = 0;
        corruptRanges = Array.FindAll(corruptRanges, range => range.Start < newEnd);
        Truncation.Finish(directory, Epochs, newEnd);
        Volatile.Write(ref committedEnd, CommittedEndFile.Load(directory).Value);
        logStart = LogStartFile.Load(directory);
    }

    private int CountExpired(long retentionMillis, long retentionBytes, Offset notBeyond, UnixMillis now)
    {
        long size = SizeBytes;
        int expired = 0;
        while (expired < segments.Length - 1 && segments[expired + 1].BaseOffset <= notBeyond && segments[expired] != unsealed)
        {
            Segment oldest = segments[expired];
            bool isSpare = retentionBytes >= 0 && size - oldest.Size >= retentionBytes;
            if (!isSpare && !IsExpired(expired, retentionMillis, now))
            {
                break;
            }

            size -= oldest.Size;
            expired++;
        }

        return expired;
    }

    /// <summary>
    /// Checks expiry by arrival time on this node's clock. Producer timestamps are unreliable: a value in microseconds would retain a
    /// segment forever, and one in seconds would expire it immediately.
    /// </summary>
    private bool IsExpired(int index, long retentionMillis, UnixMillis now)
    {
        if (retentionMillis < 0)
        {
            return false;
        }

        Segment segment = segments[index];
        UnixMillis arrival = segment.LastArrival;
        if (arrival.IsNone && index + 1 < segments.Length)
        {
            // An upper bound. Older versions stored only the first arrival, and an index may be lost.
            arrival = segments[index + 1].FirstArrival;
        }

        segment.LastArrival = arrival.IsNone ? now : arrival;
        return segment.AgeMillis(now) > retentionMillis;
    }
}
