using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;
using GoQueue.Storage.Segments;
using GoQueue.Storage.Shipping;

namespace GoQueue.Storage;

/// <content>Transfers of whole sealed segments between replicas (ADR 0014).</content>
public sealed partial class PartitionLog
{
    /// <summary>
    /// Returns how many whole sealed segments can be sent to a replica whose log ends at <paramref name="end"/>. Returns 0 unless a
    /// non-empty segment without known corruption starts exactly there. Thread-safe.
    /// </summary>
    public int CountSealedFrom(Offset end)
    {
        Segment[] list = Volatile.Read(ref segments);
        int first = FindSegment(list, end);
        Segment candidate = list[first];
        bool isFit =
            candidate.BaseOffset == end && !candidate.End.IsNone && candidate.Size > 0 && !candidate.IsUnfitToShip && !HasCorruption(end);
        return isFit && end >= Gaps.ReplayStart ? list.Length - 1 - first : 0;
    }

    /// <summary>
    /// Describes the sealed segment that starts at <paramref name="baseOffset"/>. The first call verifies every batch and blocks on disk
    /// I/O. A corrupt segment is not offered again. Thread-safe. Errors: <c>PreconditionFailed</c> (no such segment), <c>CorruptLog</c>.
    /// </summary>
    public Result<SealedSegment> DescribeSealed(Offset baseOffset)
    {
        if (AcquireSealed(baseOffset) is not { } segment)
        {
            return NoSuchSegment(baseOffset);
        }

        try
        {
            if (segment.Checksum is not { } checksum)
            {
                if (!TryChecksum(segment, out checksum))
                {
                    segment.IsUnfitToShip = true;
                    return new Error(ErrorCode.CorruptLog, $"the segment at {baseOffset} of {directory.Path} is corrupt");
                }

                segment.Checksum = checksum;
            }

            return new SealedSegment(segment.BaseOffset, segment.End, segment.Size, checksum);
        }
        finally
        {
            segment.Release();
        }
    }

    /// <summary>
    /// Reads raw bytes of a sealed segment from <paramref name="position"/>. Thread-safe. Errors: <c>PreconditionFailed</c> if the segment
    /// was deleted or compacted since it was described, <c>OffsetOutOfRange</c> for a position outside it.
    /// </summary>
    /// <param name="maxBytes">The maximum number of bytes to read; at least 1.</param>
    public Result<SharedBuffer> ReadSealed(in SealedSegment wanted, long position, int maxBytes)
    {
        Invariant.Check(maxBytes > 0, "a read asks for bytes");
        if (AcquireSealed(wanted.BaseOffset) is not { } segment)
        {
            return NoSuchSegment(wanted.BaseOffset);
        }

        try
        {
            // A segment has no checksum until it is described in this process. Its size and end offset then distinguish it from a compacted
            // version.
            bool isSame =
                segment.Size == wanted.SizeBytes
                && segment.End == wanted.EndOffset
                && (segment.Checksum is null || segment.Checksum == wanted.Checksum);
            if (!isSame)
            {
                return NoSuchSegment(wanted.BaseOffset);
            }

            if (position < 0 || position >= wanted.SizeBytes)
            {
                return new Error(ErrorCode.OffsetOutOfRange, $"position {position} is outside the segment of {wanted.SizeBytes} bytes");
            }

            SharedBuffer bytes = SharedBuffer.Rent((int)Math.Min(maxBytes, wanted.SizeBytes - position));
            int read = segment.File.Read(position, bytes.Span);
            if (read != bytes.Length)
            {
                bytes.Release();
                return new Error(
                    ErrorCode.CorruptLog,
                    $"the segment at {wanted.BaseOffset} of {directory.Path} ends at {position + read}, not at {wanted.SizeBytes}"
                );
            }

            return bytes;
        }
        finally
        {
            segment.Release();
        }
    }

    /// <summary>
    /// Creates a preallocated temporary file for a segment from another replica. Recovery removes it after a crash. May run on any thread,
    /// one transfer at a time.
    /// </summary>
    /// <exception cref="DiskFullException">The disk is full. No file remains.</exception>
    public IncomingSegment BeginIncoming(in SealedSegment segment) => new(directory, segment, options.IndexIntervalBytes);

    /// <summary>
    /// Appends a received and verified segment, whose records become durable and readable. It flushes the previous segment, records gaps
    /// and epochs, renames the file, syncs the directory and then continues as for a roll. After a crash, the log has either the whole
    /// segment or none of it. Writer only.
    /// </summary>
    /// <param name="incoming">
    /// A completed segment (<see cref="IncomingSegment.Complete"/>) that starts at <see cref="EndOffset"/>. The log takes ownership on
    /// success.
    /// </param>
    /// <param name="now">Wall-clock time, for rolling by age.</param>
    /// <exception cref="DiskFullException">The disk is full. The log is unchanged.</exception>
    /// <exception cref="IOException">The disk failed; <see cref="IsFailed"/> is true from now on.</exception>
    public void Adopt(IncomingSegment incoming, UnixMillis now)
    {
        CheckUsable();
        Invariant.Check(incoming.IsComplete, "a segment is adopted when it is there and verified");
        Invariant.Check(
            incoming.Described.BaseOffset == EndOffset,
            "a segment is adopted at the end of the log",
            EndOffset.Value,
            incoming.Described.BaseOffset.Value
        );
        RequireRollFinished();
        try
        {
            RemoveCleanMarker();
            Segment sealing = Active;
            if (unflushedBytes > 0)
            {
                FlushActive();
            }

            PersistGapsAndEpochs(incoming);
            bool isReplaced = sealing.BaseOffset == incoming.Described.BaseOffset; // The active segment is empty.
            Segment adopted = incoming.TakeName(now);
            adopted.FlushedSize = adopted.Size;
            Offset end = incoming.Described.EndOffset;
            if (!isReplaced)
            {
                sealing.IndexEnd(EndOffset);
                sealing.End = adopted.BaseOffset;
            }

            bytesSinceIndexEntry = 0;
            cache.TruncateTo(Offset.Zero);
            Volatile.Write(ref segments, isReplaced ? [.. segments[..^1], adopted] : [.. segments, adopted]);
            Volatile.Write(ref endOffset, end.Value);
            Volatile.Write(ref flushedOffset, end.Value);
            if (isReplaced)
            {
                sealing.Release();
            }
            else
            {
                Volatile.Write(ref unsealed, sealing);
                FinishRoll();
            }

            if (Volatile.Read(ref unsealed) is null)
            {
                WriteCheckpoint();
            }
        }
        catch (IOException cause) when (cause is not DiskFullException)
        {
            Fail(cause);
            throw;
        }
    }

    /// <summary>
    /// Persists an incoming segment's gaps and epochs before the segment itself, because recovery treats an unrecorded gap as corruption.
    /// Both are harmless if the segment is never added.
    /// </summary>
    private void PersistGapsAndEpochs(IncomingSegment incoming)
    {
        Epochs.DropContradicting(incoming.Epochs[0].Epoch, EndOffset);
        Invariant.Check(
            incoming.Epochs[0].Epoch >= Epochs.Latest,
            "leader epochs do not go back in a log",
            Epochs.Latest.Value,
            incoming.Epochs[0].Epoch.Value
        );
        if (incoming.HasGaps)
        {
            Gaps.RaiseEnd(incoming.Described.EndOffset);
        }

        foreach (EpochStart epoch in incoming.Epochs)
        {
            if (epoch.Epoch > Epochs.Latest)
            {
                Epochs.Assign(epoch.Epoch, epoch.StartOffset);
            }
        }
    }

    private bool HasCorruption(Offset segmentBase)
    {
        foreach (CorruptRange range in Volatile.Read(ref corruptRanges))
        {
            if (range.SegmentBase == segmentBase)
            {
                return true;
            }
        }

        return false;
    }

    private Segment? AcquireSealed(Offset baseOffset)
    {
        Segment[] list = Volatile.Read(ref segments);
        Segment found = list[FindSegment(list, baseOffset)];

        // Only a fetch response tells the follower that released records are missing.
        bool isWhole = found.BaseOffset == baseOffset && baseOffset >= Gaps.ReplayStart;
        return isWhole && !found.End.IsNone && found.Size > 0 && found.TryAcquire() ? found : null;
    }

    private Error NoSuchSegment(Offset baseOffset) =>
        new(ErrorCode.PreconditionFailed, $"{directory.Path} has no such sealed segment at {baseOffset} now");

    private static bool TryChecksum(Segment segment, out uint checksum)
    {
        checksum = Crc32C.Compute([]);
        using BatchScanner scanner = new(segment.File, 0, segment.Size, isVerifying: true);
        while (scanner.Peek(out ReadOnlySpan<byte> batch) == ScanStatus.Batch)
        {
            checksum = Crc32C.Append(checksum, batch);
            scanner.Advance(batch.Length);
        }

        return scanner.Position == segment.Size;
    }
}
