using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;
using GoQueue.Storage.Segments;

namespace GoQueue.Storage;

/// <content>
/// Background work after a roll: trim the sealed segment, flush its indexes, move the checkpoint to the new segment and write a state
/// snapshot. None of this makes a record durable, so appends do not wait for it. The checkpoint stays in the sealed segment until that is
/// complete; after a crash, recovery scans the segment and finishes the work (docs/internals/formats/segment.md).
/// </content>
public sealed partial class PartitionLog
{
    private readonly Lock backgroundLock = new(); // held while the work is done; only the writer adds work
    private Segment? unsealed;
    private UnsavedState? unsavedState;

    /// <summary>True after a roll or <see cref="WriteStateInBackground"/>, until <see cref="FinishRoll"/> completes. Thread-safe.</summary>
    public bool HasBackgroundWork => Volatile.Read(ref unsealed) is not null || Volatile.Read(ref unsavedState) is not null;

    /// <summary>
    /// Completes the last roll, normally on a background thread. The writer also calls it before the next roll, truncation, retention or
    /// close, so at most one segment and one snapshot are pending. Blocks on disk I/O.
    /// </summary>
    /// <exception cref="IOException">The disk failed; <see cref="IsFailed"/> is true from now on.</exception>
    public void FinishRoll()
    {
        lock (backgroundLock)
        {
            if (isClosed || IsFailed || !HasBackgroundWork)
            {
                return;
            }

            try
            {
                Seal();
                SaveState();
            }
            catch (DiskFullException)
            {
                // No data is lost. Sealing is retried later, or by recovery.
            }
            catch (IOException cause)
            {
                Fail(cause);
                throw;
            }
        }
    }

    /// <summary>
    /// Like <see cref="WriteState(ReadOnlySpan{byte}, Offset)"/>, but defers the write to <see cref="FinishRoll"/>. The caller must flush
    /// first, because a snapshot may cover only flushed records. Replaces any pending snapshot. The snapshot is skipped if the disk is
    /// full.
    /// </summary>
    /// <param name="state">Serializes the state. Called at most once, on the thread that writes the snapshot.</param>
    /// <param name="committed">As for <c>WriteState</c>.</param>
    public void WriteStateInBackground(Func<ReadOnlyMemory<byte>> state, Offset committed)
    {
        CheckUsable();
        Invariant.Check(FlushedOffset == EndOffset, "a snapshot speaks of flushed records only", EndOffset.Value, FlushedOffset.Value);
        Volatile.Write(ref unsavedState, new UnsavedState(EndOffset, state, committed));
    }

    /// <summary>
    /// Seals the previous segment. The checkpoint moves last, because a checkpoint in the next segment means that this one needs no scan.
    /// </summary>
    private void Seal()
    {
        if (unsealed is not { } segment)
        {
            return;
        }

        if (!segment.File.IsOwn())
        {
            RecordCorruption(segment.BaseOffset); // The file has been overwritten with another log's data.
        }

        if (segment.File.Reaches(segment.Size))
        {
            segment.File.SetLength(segment.Size);
        }
        else
        {
            // Truncated externally since its last flush. Extending it with zeros would obscure the loss.
            RecordCorruption(FindLoss(segment));
        }

        segment.File.Flush();
        segment.Offsets.SaveDurably();
        segment.Times.SaveDurably();
        directory.Sync(); // Makes the index file names durable.
        segment.Offsets.Unload();
        segment.Times.Unload();
        try
        {
            checkpoint.Write(new CheckpointEntry(segment.End, segment.End, 0, options.UnflushedWindowBytes));
            Volatile.Write(ref checkpointedSegment, segment.End.Value);
        }
        catch (DiskFullException)
        {
            // Possible only on copy-on-write file systems. The previous checkpoint remains valid, and the writer's next one covers this
            // segment too.
        }

        Volatile.Write(ref unsealed, null); // Must be last: it returns ownership of the checkpoint to the writer.
    }

    /// <summary>Finishes the last roll before an operation that cannot handle a partly sealed segment. Writer only.</summary>
    /// <exception cref="DiskFullException">
    /// The segment could not be trimmed, which is possible only on copy-on-write file systems.
    /// </exception>
    private void RequireRollFinished()
    {
        FinishRoll();
        if (Volatile.Read(ref unsealed) is not null)
        {
            throw new DiskFullException(directory.Path);
        }
    }

    private void SaveState()
    {
        if (Interlocked.Exchange(ref unsavedState, null) is { } state)
        {
            try
            {
                StoreCommitted(state.Committed);
            }
            catch (DiskFullException)
            {
                // The stored committed end is still a valid lower bound.
            }

            StateFiles.Write(directory, state.At, state.Write().Span, options.StateSnapshots, CommittedEnd);
        }
    }

    private sealed record UnsavedState(Offset At, Func<ReadOnlyMemory<byte>> Write, Offset Committed);
}
