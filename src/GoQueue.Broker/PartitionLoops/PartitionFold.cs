using System.Buffers;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Tiering;
using GoQueue.Partitions;
using GoQueue.Partitions.MessageIds;
using GoQueue.Partitions.Snapshots;
using GoQueue.Partitions.Transactions;
using GoQueue.Storage;
using GoQueue.Storage.Directories;
using Microsoft.Extensions.Logging;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Holds the state derived from a partition's log and manages its snapshots. Snapshots bound the replay at restart and limit what retention
/// may delete. Used only on the partition loop.
/// </summary>
internal sealed class PartitionFold
{
    private const int ReplayReadBytes = 1 << 20;

    /// <summary>Larger snapshots are written in the background so that they do not delay publishes.</summary>
    private const int MaxBytesInTurn = 1 << 20;

    /// <summary>
    /// The largest buffer that a background snapshot thread keeps for reuse. Reallocating large arrays would fragment the heap.
    /// </summary>
    private const int MaxKeptBytes = 4 << 20;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? buffer;

    /// <summary>The number of state records that triggers a snapshot. A restart replays them at a few microseconds each.</summary>
    public const int MaxUnsavedRecords = 100_000;

    /// <summary>The number of seals that triggers a snapshot. Their files can be merged or deleted only afterwards.</summary>
    private const int MaxUnsavedSeals = 16;

    private readonly TopicPartition partition;
    private readonly PartitionLog partitionLog;
    private readonly ILogger logger;
    private readonly FoldFiles files;
    private Offset savedAt;
    private int savedBytes; // size of the newest snapshot; set by the thread that writes it
    private long savedRecords;
    private long savedSeals;
    private bool isAwaitingRebuild;
    private bool isSaveDue;
    private Offset activeSegment;
    private int unsavedRolls;
    private Offset incomingAt = Offset.None; // offset of a leader's snapshot that the log has not reached yet
    private volatile PartitionState whole = new(); // same as State, except during a restore
    private Offset keptIncomingAt = Offset.None; // an applied leader snapshot, kept until a local one is committed

    /// <summary>Restores the state from the newest snapshot and the log above it. Blocks on the disk.</summary>
    public PartitionFold(TopicPartition partition, PartitionLog partitionLog, ILogger logger)
    {
        this.partition = partition;
        this.partitionLog = partitionLog;
        this.logger = logger;
        files = new FoldFiles(partitionLog);
        Tier = new PartitionTier(partitionLog, this);
        if (partitionLog.TryLoadIncomingState(out Offset at, out byte[] incoming))
        {
            incomingAt = at;
            if (IsProvisional && PartitionState.ReadSnapshot(incoming, at).TryGet(out PartitionState? leaders, out _))
            {
                Tier.KeepStart(leaders.Tier.Manifest);
            }
        }

        Restore();
        if (!incomingAt.IsNone && !IsProvisional)
        {
            (keptIncomingAt, incomingAt) = (incomingAt, Offset.None); // already applied, now or before the restart
        }
    }

    public PartitionState State { get; private set; } = new();

    /// <summary>Called after <see cref="State"/> has been replaced.</summary>
    public Action<PartitionState>? OnReplaced { get; set; }

    /// <summary>The transaction state, for readers on any thread.</summary>
    public TransactionPart Transactions => whole.Transactions;

    /// <summary>The ranges in the object store, for readers on any thread.</summary>
    public TierManifest Manifest => whole.Tier.Manifest;

    public PartitionTier Tier { get; }

    /// <summary>
    /// False until a rebuilt log reaches the leader's snapshot. Until then, the state lacks the effects of deleted records.
    /// </summary>
    public bool IsComplete => incomingAt.IsNone;

    /// <summary>The files that hold long-lived state outside memory.</summary>
    public FoldFiles Files => files;

    /// <summary>Whether the log has yet to reach the leader's snapshot. The pending files on disk belong to that snapshot.</summary>
    private bool IsProvisional => !incomingAt.IsNone && partitionLog.EndOffset < incomingAt;

    /// <summary>The lowest offset from which the log has every record.</summary>
    private Offset FirstReplayable => Offset.Max(partitionLog.StartOffset, partitionLog.Gaps.ReplayStart);

    /// <summary>Returns whether the log or the leader's snapshot covers the records below an offset.</summary>
    public bool HasStateAt(Offset offset) => offset <= Offset.Max(partitionLog.EndOffset, incomingAt);

    /// <summary>Rebuilds the state from a snapshot and the log, on open and after truncation.</summary>
    public void Restore()
    {
        State = new PartitionState();
        savedRecords = 0;
        Offset from = partitionLog.StartOffset;
        Offset covered = Offset.Zero;
        bool hasSaved = partitionLog.TryLoadState(out Offset at, out byte[]? saved);
        if (
            partitionLog.TryLoadIncomingState(out Offset incoming, out byte[] sent)
            && incoming <= partitionLog.EndOffset
            && (!hasSaved || at < incoming)
        )
        {
            (hasSaved, at, saved) = (true, incoming, sent);
        }

        if (hasSaved)
        {
            savedBytes = saved!.Length;
            if (PartitionState.ReadSnapshot(saved, at).TryGet(out PartitionState? restored, out Error error))
            {
                (State, covered) = (restored, at);
                from = Offset.Max(restored.FoldedTo, from);
            }
            else
            {
                Log.StateSnapshotUnreadable(logger, partition, at, error.Detail);
            }
        }

        HasLostState = !IsProvisional && covered < FirstReplayable;
        if (!IsProvisional)
        {
            files.Restored(State, hasSaved ? at : Offset.None);
        }

        Tier.Restored(at, State.Tier.Manifest);
        savedSeals = State.SealCount;
        Replay(from);
        Tier.KeepStart(State.Tier.Manifest);
        // an empty log needs no snapshot
        savedAt = partitionLog.EndOffset == Offset.Zero ? Offset.Zero : partitionLog.NewestStateUpTo(partitionLog.EndOffset);
        (activeSegment, unsavedRolls) = (partitionLog.ActiveSegmentStart, 0);
        whole = State;
        OnReplaced?.Invoke(State);
    }

    /// <summary>Whether the last restore found no snapshot of the deleted records, so that their effects are missing from the state.</summary>
    public bool HasLostState { get; private set; }

    /// <summary>Marks the replica as corrupt, and suspends snapshots, because one would hide the loss from the next restart.</summary>
    public void AwaitRebuild()
    {
        partitionLog.IsStateCorrupt = isAwaitingRebuild = true;
        partitionLog.RecordCorruption(partitionLog.StartOffset);
    }

    /// <summary>Call when the replica leads. No other replica has a better state then, so this one continues.</summary>
    public void AcceptLoss() => partitionLog.IsStateCorrupt = isAwaitingRebuild = false;

    /// <summary>Forgets everything (a deliberate bug).</summary>
    public void Forget()
    {
        whole = State = new PartitionState();
        OnReplaced?.Invoke(State);
    }

    /// <summary>Applies replicated batches that were appended, so that this replica can detect duplicates after a failover.</summary>
    /// <param name="from">The log end offset before the append.</param>
    /// <param name="ids">The hashed message ids of the batches.</param>
    public void Fetched(ReadOnlySpan<byte> batches, Offset from, HashedIds? ids)
    {
        State.Mark(); // no per-batch rollback is needed: truncation restores from a snapshot
        State.MessageIds.Hashed = ids;
        Apply(batches, from);
        State.MessageIds.Hashed = null;
    }

    /// <summary>Like <see cref="Fetched"/>, for a whole segment installed in the log.</summary>
    public void Adopted(Offset from)
    {
        State.Mark();
        Replay(from);
    }

    /// <summary>
    /// Queues newly sealed entries for writing. They are written in the background unless the backlog is too large. After a crash they are
    /// rebuilt from the log, until a snapshot depends on them.
    /// </summary>
    public void KeepPending()
    {
        if (!State.HasUnwritten)
        {
            return;
        }

        if (IsProvisional)
        {
            files.Forget(State);
            return;
        }

        files.Take(State);
        if (files.IsBehind)
        {
            TryWritePending();
        }
    }

    /// <summary>Writes the pending files. Returns false if the disk is full, in which case no snapshot may be written.</summary>
    public bool TryWritePending()
    {
        KeepTaken();
        try
        {
            files.WriteTaken();
            KeepTaken();
            return true;
        }
        catch (DiskFullException full)
        {
            Log.DiskFull(logger, full, partition);
            return false;
        }

        void KeepTaken()
        {
            if (IsProvisional)
            {
                files.Forget(State);
            }
            else
            {
                files.Take(State);
            }
        }
    }

    /// <summary>
    /// Writes a snapshot at the log end unless one exists. Large snapshots are written in the background. A failure costs replay time but
    /// loses no data.
    /// </summary>
    /// <param name="committed">The high watermark.</param>
    public void Save(Offset committed, bool isLastLost = false)
    {
        if (isAwaitingRebuild || (savedAt == partitionLog.EndOffset && !isLastLost) || !TryWritePending())
        {
            return;
        }

        if (Volatile.Read(ref savedBytes) > MaxBytesInTurn)
        {
            SaveInBackground(committed);
            return;
        }

        try
        {
            partitionLog.WriteState(Write(State.Snapshot(partitionLog.EndOffset), new ArrayBufferWriter<byte>()).Span, committed);
            Saved();
        }
        catch (DiskFullException full)
        {
            Log.DiskFull(logger, full, partition);
        }
    }

    /// <summary>
    /// Like <see cref="Save"/>, but in the background, and only after a segment roll or many state records. In flush modes interval and
    /// none, this costs an extra fsync. If many message ids are in memory, waits up to one segment for them to be sealed, so that they are
    /// not written twice.
    /// </summary>
    public void SaveWhenDue(Offset committed)
    {
        unsavedRolls += partitionLog.ActiveSegmentStart == activeSegment ? 0 : 1;
        activeSegment = partitionLog.ActiveSegmentStart;
        if (
            unsavedRolls <= (State.MessageIds.HoldsMany ? 1 : 0)
            && State.AppliedRecords - savedRecords < MaxUnsavedRecords
            && State.SealCount - savedSeals < MaxUnsavedSeals
        )
        {
            return;
        }

        unsavedRolls = 0;
        if (savedAt != partitionLog.EndOffset && !isAwaitingRebuild)
        {
            SaveInBackground(committed);
        }
    }

    /// <summary>Writes the large snapshot that retention deferred, so that its next pass can delete more.</summary>
    public void SaveForNextRound(Offset committed)
    {
        if (isSaveDue)
        {
            isSaveDue = false;
            Save(committed);
        }
    }

    /// <summary>
    /// Returns the offset below which records may be deleted. A durable snapshot must cover them, or a restart would lose their state, such
    /// as producer state. Snapshots above the high watermark do not count, because truncation may remove them. The high watermark is
    /// persisted first, so that a restarted leader still has a committed snapshot for rebuilding replicas.
    /// </summary>
    public Offset PrepareDeletableEnd(Offset committed)
    {
        if (committed == partitionLog.EndOffset)
        {
            // An idle partition may not roll for a long time, so take a snapshot now. Defer a large one, because retention waits for
            // background writes.
            isSaveDue = Volatile.Read(ref savedBytes) > MaxBytesInTurn;
            if (!isSaveDue)
            {
                Save(committed);
            }
        }

        partitionLog.PersistCommitted(committed);
        return partitionLog.NewestStateUpTo(partitionLog.CommittedEnd);
    }

    /// <summary>Applies the leader's snapshot once a rebuilt log reaches its offset. The state is then complete.</summary>
    public void TakeIncoming(Offset committed)
    {
        if (incomingAt.IsNone || partitionLog.EndOffset < incomingAt)
        {
            return;
        }

        partitionLog.Flush();
        Restore();
        savedAt = Offset.None;
        Save(committed);
        keptIncomingAt = incomingAt;
        incomingAt = Offset.None;
    }

    /// <summary>Deletes the leader's snapshot once a committed local snapshot supersedes it.</summary>
    public void DropIncoming(Offset committed)
    {
        if (!keptIncomingAt.IsNone && partitionLog.NewestStateUpTo(committed) >= keptIncomingAt)
        {
            partitionLog.DropIncomingState();
            keptIncomingAt = Offset.None;
        }
    }

    /// <summary>
    /// Returns the requested or newest committed snapshot, for a follower that cannot replay the whole log. If there is none, creates one
    /// and returns OffsetNotAvailable so that the follower retries.
    /// </summary>
    public Result<LeaderSnapshot> ForFollower(Offset wanted, Offset committed)
    {
        (bool isThere, Offset at, byte[] saved) = (false, Offset.None, []);
        try
        {
            isThere = partitionLog.TryLoadState(committed, out at, out saved) && at >= FirstReplayable;
        }
        catch (IOException failure)
        {
            Log.StateSnapshotUnreadable(logger, partition, savedAt, failure.Message); // It is written again from memory.
        }

        if (isThere && (wanted.IsNone || wanted == at))
        {
            Offset first = Tier.Offer(at); // the follower need not copy what is in the store
            return new LeaderSnapshot(first, partitionLog.Epochs.Before(first), at, saved);
        }

        if (!isThere)
        {
            Save(committed, isLastLost: savedAt <= committed); // will be committed soon; the follower retries
        }

        return new Error(ErrorCode.OffsetNotAvailable, $"partition {partition} has no committed snapshot at {wanted}; retry");
    }

    private void SaveInBackground(Offset committed)
    {
        KeepPending();
        StateSnapshot snapshot = State.Snapshot(partitionLog.EndOffset);
        partitionLog.Flush();
        partitionLog.WriteStateInBackground(
            () =>
            {
                files.WriteTaken(); // the snapshot depends on these files; a full disk aborts it
                buffer = buffer is { Capacity: <= MaxKeptBytes } kept ? kept : new ArrayBufferWriter<byte>();
                buffer.ResetWrittenCount();
                return Write(snapshot, buffer); // stored before this thread reuses the buffer
            },
            committed
        );
        Saved();
    }

    private void Saved()
    {
        savedAt = partitionLog.EndOffset;
        savedRecords = State.AppliedRecords;
        savedSeals = State.SealCount;
        Tier.Saved(savedAt, State.Tier.Manifest);
        files.Saved(savedAt, State, mayTidy: incomingAt.IsNone && keptIncomingAt.IsNone);
    }

    private ReadOnlyMemory<byte> Write(StateSnapshot snapshot, ArrayBufferWriter<byte> to)
    {
        ReadOnlyMemory<byte> written = snapshot.Write(to);
        Volatile.Write(ref savedBytes, written.Length);
        return written;
    }

    /// <summary>Replays the log from <paramref name="from"/>. Skips corrupt ranges, which cannot be read anyway.</summary>
    private void Replay(Offset from)
    {
        while (from < partitionLog.EndOffset)
        {
            LogRead read = partitionLog.Read(from, partitionLog.EndOffset, ReplayReadBytes);
            if (read.Error is not null || read.NextOffset <= from)
            {
                Offset behind = EndOfDamage(from);
                if (behind <= from)
                {
                    return;
                }

                from = behind;
                continue;
            }

            foreach (BufferSlice slice in read.Slices)
            {
                Apply(slice.Span, from);
                slice.Buffer.Release();
            }

            from = read.NextOffset;
        }
    }

    private void Apply(ReadOnlySpan<byte> batches, Offset from)
    {
        while (batches.Length >= RecordBatchLayout.HeaderSize)
        {
            RecordBatchHeader header = new(batches);
            int size = (int)header.TotalSize;
            if (header.BaseOffset >= from && header.NextOffset <= partitionLog.EndOffset)
            {
                State.Apply(batches[..size]);
                KeepPending();
            }

            batches = batches[size..];
        }
    }

    /// <summary>Returns the end of the known corrupt range that contains the offset, or the offset itself if there is none.</summary>
    private Offset EndOfDamage(Offset offset)
    {
        foreach (CorruptRange range in partitionLog.CorruptRanges)
        {
            if (range.Start <= offset && offset < range.End)
            {
                return range.End;
            }
        }

        return offset;
    }
}
