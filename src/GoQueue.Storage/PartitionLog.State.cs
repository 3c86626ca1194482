using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Files;

namespace GoQueue.Storage;

/// <content>Snapshots of the partition state derived from this log.</content>
public sealed partial class PartitionLog
{
    private const string IncomingStateName = "incoming-state";

    /// <summary>
    /// Durably saves <paramref name="state"/> as the snapshot at <see cref="EndOffset"/>. Flushes the log first, so that a snapshot never
    /// covers records that a crash could lose. Keeps the newest few snapshots and the newest at or below <paramref name="committed"/>,
    /// which no truncation removes.
    /// </summary>
    /// <exception cref="DiskFullException">The disk is full. The older snapshots remain.</exception>
    public void WriteState(ReadOnlySpan<byte> state, Offset committed)
    {
        Flush();
        try
        {
            PersistCommitted(committed);
            Volatile.Write(ref unsavedState, null); // This snapshot supersedes any pending one.
            FinishRoll();
            StateFiles.Write(directory, EndOffset, state, options.StateSnapshots, CommittedEnd);
        }
        catch (FlushFailedException cause)
        {
            Fail(cause);
            throw;
        }
    }

    /// <summary>Like <see cref="WriteState(ReadOnlySpan{byte}, Offset)"/>, for a fully committed log.</summary>
    /// <exception cref="DiskFullException">The disk is full. The older snapshots remain.</exception>
    public void WriteState(ReadOnlySpan<byte> state) => WriteState(state, EndOffset);

    /// <summary>
    /// The persisted offset below which all records are known to be committed. Advanced by snapshots and by <see cref="PersistCommitted"/>.
    /// </summary>
    public Offset CommittedEnd => new(Volatile.Read(ref committedEnd));

    /// <summary>
    /// Persists the committed end, capped at <see cref="FlushedOffset"/>. If the disk is full, a later call persists it. Writer only.
    /// </summary>
    /// <exception cref="FlushFailedException">The log has failed.</exception>
    public void PersistCommitted(Offset end)
    {
        try
        {
            RequireCommitted(Offset.Min(end, FlushedOffset));
        }
        catch (DiskFullException)
        {
            // The stored committed end is still a valid lower bound.
        }
    }

    /// <summary>Like <see cref="PersistCommitted"/>, but guarantees that the value is durable on return.</summary>
    /// <exception cref="DiskFullException">The disk is full. The previous value remains.</exception>
    /// <exception cref="FlushFailedException">The log has failed.</exception>
    internal void RequireCommitted(Offset end)
    {
        CheckUsable();
        Invariant.Check(end <= FlushedOffset, "what is committed is flushed", FlushedOffset.Value, end.Value);
        try
        {
            StoreCommitted(end);
        }
        catch (IOException cause) when (cause is not DiskFullException)
        {
            Fail(cause);
            throw;
        }
    }

    /// <exception cref="DiskFullException">The disk is full. The previous value remains.</exception>
    private void StoreCommitted(Offset end)
    {
        lock (backgroundLock)
        {
            if (end > CommittedEnd)
            {
                CommittedEndFile.Store(directory, end);
                Volatile.Write(ref committedEnd, end.Value);
            }
        }
    }

    /// <summary>Returns the offset of the newest durable snapshot at or below <paramref name="limit"/>; None if there is none.</summary>
    public Offset NewestStateUpTo(Offset limit) => StateFiles.NewestUpTo(directory, limit);

    /// <summary>
    /// Durably stores the leader's snapshot, taken at <paramref name="at"/>, for a log that will start at the leader's log start offset. It
    /// is kept until the log reaches that offset. Without it, the state from deleted records would be missing.
    /// </summary>
    public static void KeepIncomingState(ILogDirectory directory, LogIdentity identity, Offset at, ReadOnlySpan<byte> state)
    {
        byte[] payload = new byte[sizeof(long) + state.Length];
        BinaryPrimitives.WriteInt64BigEndian(payload, at.Value);
        state.CopyTo(payload.AsSpan(sizeof(long)));
        FramedFile.Replace(new LogFolder(directory, identity), IncomingStateName, FileKind.IncomingState, payload);
    }

    /// <summary>
    /// Durably stores the epoch, and its start offset, of the record just before the leader's log start, for a log that will start there.
    /// The log cannot derive this, and needs it to detect divergence in a follower at the log start (see
    /// <see cref="LeaderEpochs.RaiseStart"/>).
    /// </summary>
    public static void KeepEpochBefore(ILogDirectory directory, LogIdentity identity, EpochStart before) =>
        LeaderEpochs.Begin(new LogFolder(directory, identity), before);

    /// <summary>Loads the snapshot stored by <see cref="KeepIncomingState"/>, unless it has been dropped.</summary>
    public bool TryLoadIncomingState(out Offset at, out byte[] state)
    {
        byte[]? payload = FramedFile.TryRead(directory, IncomingStateName, FileKind.IncomingState);
        bool isThere = payload is { Length: >= sizeof(long) };
        at = isThere ? new Offset(BinaryPrimitives.ReadInt64BigEndian(payload)) : Offset.None;
        state = isThere ? payload![sizeof(long)..] : [];
        return isThere;
    }

    /// <summary>Deletes the leader's snapshot once the log has passed it and has its own snapshot.</summary>
    public void DropIncomingState()
    {
        directory.Delete(IncomingStateName);
        directory.Sync();
    }

    /// <summary>
    /// Loads the newest valid snapshot at or below <see cref="EndOffset"/>. The caller must replay the log from <paramref name="at"/>.
    /// </summary>
    /// <returns>False if there is no snapshot; the caller then replays from <see cref="StartOffset"/>.</returns>
    public bool TryLoadState(out Offset at, out byte[] state) => TryLoadState(EndOffset, out at, out state);

    /// <summary>As <see cref="TryLoadState(out Offset, out byte[])"/>, at or below <paramref name="limit"/>.</summary>
    public bool TryLoadState(Offset limit, out Offset at, out byte[] state) => StateFiles.TryLoad(directory, limit, out at, out state);
}
