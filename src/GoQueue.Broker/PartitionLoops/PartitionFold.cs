using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions;
using GoQueue.Partitions.MessageIds;
using GoQueue.Partitions.Snapshots;
using GoQueue.Partitions.Transactions;
using GoQueue.Storage;
using GoQueue.Storage.Directories;
using Microsoft.Extensions.Logging;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>The state folded from a partition's log, with its snapshots on the disk: they bound what a restart replays, and what retention may remove. Used inside turns only.</summary>
internal sealed class PartitionFold
{
    private const int ReplayReadBytes = 1 << 20;

    /// <summary>Larger snapshots are written beside the turns: publishes would wait for them.</summary>
    private const int MaxBytesInTurn = 1 << 20;

    /// <summary>What a thread that writes snapshots beside the turns keeps for the next one: large arrays that come and go leave holes in the heap.</summary>
    private const int MaxKeptBytes = 4 << 20;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? buffer;

    /// <summary>State records that call for a snapshot: a restart folds them again, at some microseconds each.</summary>
    public const int MaxUnsavedRecords = 100_000;

    private readonly TopicPartition partition;
    private readonly PartitionLog partitionLog;
    private readonly ILogger logger;
    private readonly FoldFiles files;
    private Offset savedAt;
    private int savedBytes; // of the newest snapshot; set by whoever writes it
    private long savedRecords;
    private bool isSaveDue;
    private Offset activeSegment;
    private int unsavedRolls;
    private Offset incomingAt = Offset.None; // a leader's snapshot waits for the log to come so far
    private volatile PartitionState whole = new(); // the state, but for the time in which it is restored
    private Offset keptIncomingAt = Offset.None; // it is folded in, and stays until a snapshot of our own is committed

    /// <summary>Restores the state from the newest snapshot and the log above it. Blocks on the disk.</summary>
    public PartitionFold(TopicPartition partition, PartitionLog partitionLog, ILogger logger)
    {
        this.partition = partition;
        this.partitionLog = partitionLog;
        this.logger = logger;
        files = new FoldFiles(partitionLog);
        if (partitionLog.TryLoadIncomingState(out Offset at, out _))
        {
            incomingAt = at;
        }

        Restore();
        if (!incomingAt.IsNone && !IsProvisional)
        {
            (keptIncomingAt, incomingAt) = (incomingAt, Offset.None); // folded in, now or before the restart
        }
    }

    public PartitionState State { get; private set; } = new();

    /// <summary>For readers, on any thread.</summary>
    public TransactionPart Transactions => whole.Transactions;

    /// <summary>False while the log has not come as far as the leader's snapshot that it began with: what was retired before it is not folded in yet.</summary>
    public bool IsWhole => incomingAt.IsNone;

    /// <summary>What parts keep for long and not in memory.</summary>
    public FoldFiles Files => files;

    /// <summary>The log has to come as far as the leader's snapshot, and the files beside it are those that belong to the snapshot.</summary>
    private bool IsProvisional => !incomingAt.IsNone && partitionLog.EndOffset < incomingAt;

    /// <summary>As at the opening: the log was cut.</summary>
    public void Restore()
    {
        State = new PartitionState();
        savedRecords = 0;
        Offset from = partitionLog.StartOffset;
        bool hasSaved = partitionLog.TryLoadState(out Offset at, out byte[]? saved);
        if (partitionLog.TryLoadIncomingState(out Offset incoming, out byte[] sent) && incoming <= partitionLog.EndOffset && (!hasSaved || at < incoming))
        {
            (hasSaved, at, saved) = (true, incoming, sent);
        }

        if (hasSaved)
        {
            savedBytes = saved!.Length;
            if (PartitionState.ReadSnapshot(saved, at).TryGet(out PartitionState? restored, out Error error))
            {
                State = restored;
                from = Offset.Max(restored.FoldedTo, from);
            }
            else
            {
                Log.StateSnapshotUnreadable(logger, partition, at, error.Detail);
            }
        }

        if (!IsProvisional)
        {
            files.Restored(State, hasSaved ? at : Offset.None);
        }

        Replay(from);
        savedAt = partitionLog.EndOffset == Offset.Zero ? Offset.Zero : partitionLog.NewestStateUpTo(partitionLog.EndOffset); // of an empty log none is needed
        (activeSegment, unsavedRolls) = (partitionLog.ActiveSegmentStart, 0);
        whole = State;
    }

    /// <summary>Forgets everything (a deliberate bug).</summary>
    public void Forget() => whole = State = new PartitionState();

    /// <summary>Folds what a leader sent, as far as it is in the log: repeats are recognised here after a failover.</summary>
    /// <param name="from">The end of the log before; here and below.</param>
    /// <param name="ids">Of the batches.</param>
    public void Fetched(ReadOnlySpan<byte> batches, Offset from, HashedIds? ids)
    {
        State.Mark(); // what was sent is not taken back batch by batch: truncation restores from a snapshot
        State.MessageIds.Hashed = ids;
        Apply(batches, from);
        State.MessageIds.Hashed = null;
    }

    /// <summary>As <see cref="Fetched"/>, of a whole segment that was taken over into the log.</summary>
    public void Adopted(Offset from)
    {
        State.Mark();
        Replay(from);
    }

    /// <summary>After something was applied: what parts have sealed goes into files, beside the turn unless that is far behind. They are made again from the log after a crash, until a snapshot counts on them.</summary>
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

    /// <summary>False without room: then no snapshot is written either.</summary>
    private bool TryWritePending()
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

    /// <summary>Writes a snapshot at the end of the log, unless there is one; a large one beside the turn. A failed one costs time, not data.</summary>
    /// <param name="committed">The high watermark; here and below.</param>
    public void Save(Offset committed)
    {
        if (savedAt == partitionLog.EndOffset || !TryWritePending())
        {
            return;
        }

        if (Volatile.Read(ref savedBytes) > MaxBytesInTurn)
        {
            SaveBeside(committed);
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
    /// After a new segment has begun, or when there are many state records since the last snapshot: as <see cref="Save"/>, but written beside the turns. Flush mode interval or none: a snapshot costs the flush that
    /// it needs. Many message ids in memory put it off until they are sealed, by one segment at most: else they would be written twice.
    /// </summary>
    public void SaveWhenDue(Offset committed)
    {
        unsavedRolls += partitionLog.ActiveSegmentStart == activeSegment ? 0 : 1;
        activeSegment = partitionLog.ActiveSegmentStart;
        if (unsavedRolls <= (State.MessageIds.HoldsMany ? 1 : 0) && State.AppliedRecords - savedRecords < MaxUnsavedRecords)
        {
            return;
        }

        unsavedRolls = 0;
        if (savedAt != partitionLog.EndOffset)
        {
            SaveBeside(committed);
        }
    }

    /// <summary>After retention: the large snapshot that would have let it remove more, for the next round.</summary>
    public void SaveForNextRound(Offset committed)
    {
        if (isSaveDue)
        {
            isSaveDue = false;
            Save(committed);
        }
    }

    /// <summary>
    /// Records are removed only where a durable snapshot stands for them: else a restart, which folds what is left, would have forgotten what only the removed
    /// records said, the producers among them. A snapshot above the high watermark does not count, because a truncation may take it back, and the high watermark is noted
    /// first: a leader that knows less of it after a restart would have no committed snapshot to give to a replica that begins anew.
    /// </summary>
    public Offset EndOfWhatMayGo(Offset committed)
    {
        if (committed == partitionLog.EndOffset)
        {
            // Nothing may be written here for long: what waits for the next roll would stay. Retention waits for what is written beside, so a large one comes after it.
            isSaveDue = Volatile.Read(ref savedBytes) > MaxBytesInTurn;
            if (!isSaveDue)
            {
                Save(committed);
            }
        }

        partitionLog.NoteCommitted(committed);
        return partitionLog.NewestStateUpTo(partitionLog.CommittedEnd);
    }

    /// <summary>A log that began at its leader's log start has come as far as the snapshot that came with it: from here on the fold is complete.</summary>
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

    /// <summary>The leader's snapshot goes when one of our own, that no truncation takes back, says what it said.</summary>
    public void DropIncoming(Offset committed)
    {
        if (!keptIncomingAt.IsNone && partitionLog.NewestStateUpTo(committed) >= keptIncomingAt)
        {
            partitionLog.DropIncomingState();
            keptIncomingAt = Offset.None;
        }
    }

    /// <summary>
    /// A snapshot for a follower that cannot read the log from its start: the one asked for, or the newest that is committed. Made now when there is none; then the answer is
    /// "not available", and the next one has it.
    /// </summary>
    public Result<LeaderSnapshot> ForFollower(Offset wanted, Offset committed)
    {
        bool isThere = partitionLog.TryLoadState(committed, out Offset at, out byte[] saved) && at >= partitionLog.StartOffset;
        if (isThere && (wanted.IsNone || wanted == at))
        {
            return new LeaderSnapshot(partitionLog.StartOffset, partitionLog.Epochs.Before(partitionLog.StartOffset), at, saved);
        }

        if (!isThere)
        {
            Save(committed); // committed soon: it is asked for again
        }

        return new Error(ErrorCode.OffsetNotAvailable, $"partition {partition} has no committed snapshot at {wanted}; retry");
    }

    private void SaveBeside(Offset committed)
    {
        KeepPending();
        StateSnapshot snapshot = State.Snapshot(partitionLog.EndOffset);
        partitionLog.Flush();
        partitionLog.WriteStateBeside(
            () =>
            {
                files.WriteTaken(); // what the snapshot counts on; without room there is none
                buffer = buffer is { Capacity: <= MaxKeptBytes } kept ? kept : new ArrayBufferWriter<byte>();
                buffer.ResetWrittenCount();
                return Write(snapshot, buffer); // stored before this thread writes another one
            },
            committed);
        Saved();
    }

    private void Saved()
    {
        savedAt = partitionLog.EndOffset;
        savedRecords = State.AppliedRecords;
        files.Saved(savedAt, State, mayTidy: incomingAt.IsNone && keptIncomingAt.IsNone);
    }

    private ReadOnlyMemory<byte> Write(StateSnapshot snapshot, ArrayBufferWriter<byte> to)
    {
        ReadOnlyMemory<byte> written = snapshot.Write(to);
        Volatile.Write(ref savedBytes, written.Length);
        return written;
    }

    /// <summary>Folds the log from <paramref name="from"/> on. A damaged range is passed over: its reads are refused anyway.</summary>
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

    /// <summary>The end of the known damaged range that begins at or holds the offset; the offset itself when there is none.</summary>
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
