using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage;

/// <content>
/// Detects external truncation of the active segment, for example by an operator or a file system repair. The length is checked before
/// every write, and after every flush before it counts. Otherwise a write would leave a hole of zeros that could go unnoticed for a long
/// time. Reads and scrubbing cover sealed segments; index files are only hints.
/// </content>
public sealed partial class PartitionLog
{
    /// <summary>Checks that the active segment has not been truncated externally. Cheap; intended for idle logs. Writer only.</summary>
    /// <exception cref="DamagedLogException">The file was truncated and data is lost; <see cref="IsFailed"/> is now true.</exception>
    public void CheckLength()
    {
        CheckUsable();
        try
        {
            RequireNotTruncated(Active);
        }
        catch (IOException cause)
        {
            Fail(cause);
            throw;
        }
    }

    private void RequireNotTruncated(Segment segment)
    {
        bool isActive = segment.End.IsNone;
        if (segment.File.Reaches(isActive ? segment.ReservedSize : segment.Size))
        {
            return;
        }

        // Perhaps only preallocated space was lost. The length is not conclusive, because a racing write may have extended the file again.
        Offset lost = FindLoss(segment);
        if (lost.IsNone && segment.File.Reaches(segment.Size))
        {
            segment.ReservedSize = segment.Size;
            return;
        }

        lost = lost.IsNone ? segment.BaseOffset : lost;
        RecordCorruption(lost);
        if (isActive)
        {
            CheckpointLoss(segment);
        }

        throw new DamagedLogException(
            $"{directory.Path}/{SegmentName.Of(segment.BaseOffset, SegmentName.Log)}",
            lost,
            $"its file was truncated to {segment.File.Length} bytes of batches, but {segment.Size} were written"
        );
    }

    /// <summary>Scans the segment and returns the offset of the first batch that is not intact; None if all are.</summary>
    private static Offset FindLoss(Segment segment)
    {
        Offset next = segment.BaseOffset;
        using BatchScanner scanner = new(segment.File, 0, segment.Size, isVerifying: true);
        while (scanner.Peek(out ReadOnlySpan<byte> batch) == ScanStatus.Batch)
        {
            next = new RecordBatchHeader(batch).NextOffset;
            scanner.Advance(batch.Length);
        }

        return scanner.Position < segment.Size ? next : Offset.None;
    }

    /// <summary>
    /// Records the log's true end for the next recovery. The checkpoint's position is set to the expected file length, which a truncated
    /// file cannot reach. Recovery then verifies the whole segment and marks the lost range, even if a later write extended the file again.
    /// Without this, the loss might be mistaken for a torn tail.
    /// </summary>
    private void CheckpointLoss(Segment active)
    {
        try
        {
            FinishRoll(); // The checkpoint must not pass an unsealed segment.
            if (Volatile.Read(ref unsealed) is null)
            {
                checkpoint.Write(new CheckpointEntry(FlushedOffset, active.BaseOffset, active.ReservedSize, options.UnflushedWindowBytes));
            }
        }
        catch (IOException)
        {
            // Best effort: the log is failing anyway.
        }
    }
}
