using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Storage.Cleaning;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage.Recovery;

/// <summary>
/// Crash-safe truncation (docs/internals/rules.md E8):
/// 1. Write the intent file.
/// 2. Truncate the cleaner state and the epochs.
/// 3. Lower the checkpoint.
/// 4. Delete later segments, newest first.
/// 5. Truncate and flush the segment.
/// 6. Delete later snapshots.
/// 7. Remove the intent file.
/// Each step is idempotent, and recovery redoes all of them while the intent file exists. Steps that need disk space come first, so a full
/// disk never leaves a partial truncation.
/// </summary>
internal static class Truncation
{
    public const string FileName = "truncate";

    /// <summary>
    /// Writes the intent file and everything else that needs disk space. The other changes are also valid for the untruncated log, except
    /// for the epochs, which are therefore written last.
    /// </summary>
    /// <param name="end">The requested end offset.</param>
    /// <param name="cut">The actual end offset, at most <paramref name="end"/>.</param>
    /// <exception cref="DiskFullException">Nothing changed.</exception>
    public static void Begin(LogFolder directory, LeaderEpochs epochs, Offset end, Offset cut)
    {
        WriteIntent(directory, end);
        try
        {
            CutCleanerState(directory, cut); // If the truncation then fails, this only costs an extra compaction pass.
            epochs.TruncateTo(cut);
        }
        catch (DiskFullException)
        {
            directory.Delete(FileName);
            directory.Sync();
            throw;
        }
    }

    internal static void WriteIntent(LogFolder directory, Offset end)
    {
        Span<byte> payload = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(payload, end.Value);
        FramedFile.Replace(directory, FileName, FileKind.TruncateIntent, payload);
    }

    private static void CutCleanerState(LogFolder directory, Offset end)
    {
        CleanerState cleaner = CleanerState.Load(directory);
        if (cleaner.CleanedUpTo > end)
        {
            cleaner.TruncateTo(end).Store(directory);
        }
    }

    /// <summary>The position of the first batch that reaches beyond <paramref name="end"/>, and the offset it begins at.</summary>
    public static (long Position, Offset End) FindCut(ILogFile file, long from, long size, Offset baseOffset, Offset end)
    {
        Offset next = from == 0 ? baseOffset : Offset.None;
        using BatchScanner scanner = new(file, from, size, isVerifying: false);
        while (scanner.Peek(out ReadOnlySpan<byte> batch) == ScanStatus.Batch)
        {
            RecordBatchHeader header = new(batch);
            if (header.NextOffset > end)
            {
                // Remove the whole batch. The log ends at the batch's base offset, or at the requested offset if that lies in a compaction
                // gap.
                return (scanner.Position, Offset.Min(header.BaseOffset, end));
            }

            next = header.NextOffset;
            scanner.Advance(batch.Length);
        }

        return (scanner.Position, next.IsNone ? end : Offset.Min(next, end));
    }

    /// <summary>Removes all state that refers to the truncated records, then the intent file.</summary>
    public static void Finish(LogFolder directory, LeaderEpochs epochs, Offset end)
    {
        CutCleanerState(directory, end);
        epochs.TruncateTo(end);
        if (CommittedEndFile.Load(directory) > end)
        {
            CommittedEndFile.Forget(directory);
        }

        if (LogStartFile.Load(directory).Promised > end)
        {
            LogStartFile.Forget(directory);
        }

        StateFiles.DeleteAbove(directory, end);
        directory.Sync();
        directory.Delete(FileName);
        directory.Sync();
    }

    /// <summary>Redoes a truncation that a crash interrupted. Runs at startup, before any validation.</summary>
    public static void FinishInterrupted(LogFolder directory, FlushCheckpoint checkpoint, LeaderEpochs epochs)
    {
        if (FramedFile.TryRead(directory, FileName, FileKind.TruncateIntent) is not { Length: sizeof(long) } payload)
        {
            return;
        }

        Offset end = new(BinaryPrimitives.ReadInt64BigEndian(payload));
        List<Segment> found = [];
        foreach (LogDirectoryEntry entry in directory.List())
        {
            if (SegmentName.TryParse(entry.Name, SegmentName.Log, out Offset baseOffset))
            {
                found.Add(Segment.Sealed(directory, baseOffset, entry.Length));
            }
        }

        int target = found.FindLastIndex(segment => segment.BaseOffset <= end);
        if (target >= 0)
        {
            Segment cut = found[target];
            (long position, Offset newEnd) = FindCut(cut.File, 0, cut.Size, cut.BaseOffset, end);
            if (checkpoint.Newest is CheckpointEntry newest && newest.End > newEnd)
            {
                checkpoint.Write(newest with { End = newEnd, SegmentBase = cut.BaseOffset, Position = position });
            }

            for (int last = found.Count - 1; last > target; last--)
            {
                found[last].DeleteFiles();
            }

            cut.File.SetLength(position);
            cut.File.Flush();
            end = newEnd;
        }

        found.ForEach(segment => segment.Release());
        Finish(directory, epochs, end);
    }
}
