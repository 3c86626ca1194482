using GoQueue.Consensus.Core;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Storage;
using GoQueue.Storage.Directories;

namespace GoQueue.Consensus.Storage;

/// <summary>
/// A member's storage: hard state, snapshots and entries. Entries are kept in a partition log as single-record batches, with index i at
/// offset i - 1. Only the loop uses this class, except for <see cref="SaveSnapshot"/>.
/// </summary>
internal sealed class RaftDisk : IDisposable
{
    private readonly ILogDirectory directory;
    private readonly Guid incarnation;
    private readonly RaftOptions options;
    private readonly HardStateFile hardState;
    private readonly RecordBatchBuilder builder = new();
    private readonly List<SharedBuffer> batches = [];
    private PartitionLog log;
    private readonly StoredHardState first;
    private long boot;
    private long? pendingTruncation; // The start of a truncation deferred by a full disk. Entries from here on are logically removed.

    public RaftDisk(
        ILogDirectory directory,
        Guid incarnation,
        RaftOptions options,
        HardStateFile hardState,
        in StoredHardState stored,
        PartitionLog log
    )
    {
        this.directory = directory;
        this.incarnation = incarnation;
        this.options = options;
        this.hardState = hardState;
        this.log = log;
        first = stored;
        boot = stored.Boot;
    }

    /// <summary>True if the underlying log has failed. Nothing more is written until a restart.</summary>
    public bool IsFailed => log.IsFailed;

    /// <summary>The index of the last entry written, excluding entries with a pending truncation.</summary>
    public long LastIndex => pendingTruncation is { } from ? from - 1 : log.EndOffset.Value;

    /// <summary>Durably saves the hard state, unless a deliberate bug skips the flush.</summary>
    public void SaveHardState(HardState state, long commit, bool isFlushed)
    {
        StoredHardState stored = first with { State = state, Commit = commit, Boot = boot };
        if (isFlushed)
        {
            hardState.Save(stored);
        }
        else
        {
            hardState.SaveWithoutFlushing(stored);
        }
    }

    /// <summary>Persists a new boot counter. Proposal sequence numbers restart at 1.</summary>
    public void BeginBoot(long number, HardState state, long commit)
    {
        boot = number;
        SaveHardState(state, commit, isFlushed: true);
    }

    /// <summary>Appends entries. They are durable after <see cref="Flush"/>.</summary>
    /// <exception cref="DiskFullException">
    /// The disk is full. Unless the log has failed, the entries above <see cref="LastIndex"/> were not written.
    /// </exception>
    public void Append(IReadOnlyList<RaftEntry> entries, UnixMillis now)
    {
        if (pendingTruncation is { } from)
        {
            TruncateFrom(from);
        }

        try
        {
            foreach (RaftEntry entry in entries)
            {
                batches.Add(Encode(entry, now));
            }

            // A fully truncated term is still at the end of the epoch list, and the replacement entries may have an older term.
            log.ForgetEpochsAbove(new LeaderEpoch((int)entries[0].Term));
            log.Append(System.Runtime.InteropServices.CollectionsMarshal.AsSpan(batches), now);
        }
        finally
        {
            batches.ForEach(batch => batch.Release());
            batches.Clear();
        }
    }

    public void Flush() => log.Flush();

    /// <summary>
    /// Removes the entries from <paramref name="index"/> on. On a full disk, they stay in the file until the next append. A restart in
    /// between restores them, which is safe because no peer has observed the truncation.
    /// </summary>
    /// <exception cref="DiskFullException">
    /// The disk is too full to truncate the log. <see cref="LastIndex"/> excludes the entries anyway.
    /// </exception>
    public void TruncateFrom(long index)
    {
        pendingTruncation = Math.Min(index, pendingTruncation ?? index);
        log.TruncateTo(new Offset(pendingTruncation.Value - 1));
        pendingTruncation = null;
    }

    /// <summary>Durably saves a snapshot. May run concurrently with all other methods.</summary>
    public void SaveSnapshot(RaftSnapshot snapshot) => SnapshotFiles.Save(directory, snapshot, ".own.tmp");

    /// <summary>Deletes whole segments that no retained snapshot needs.</summary>
    public void Compact(long upTo, UnixMillis now)
    {
        log.ApplyRetention(retentionMillis: -1, retentionBytes: 0, notBeyond: new Offset(upTo), now);
        SnapshotFiles.Prune(directory);
    }

    /// <summary>
    /// Replaces the log with a snapshot from the leader: saves the snapshot durably, creates a new log after it, then deletes the old log.
    /// After a crash in between, recovery sees that the log does not reach the snapshot and continues from the snapshot.
    /// </summary>
    /// <exception cref="DiskFullException">
    /// The disk is full. The old log stays in use, although the snapshot and an empty directory for the new log may already exist
    /// (<see cref="RaftRecovery"/>).
    /// </exception>
    public void Install(RaftSnapshot snapshot, UnixMillis now)
    {
        SnapshotFiles.Save(directory, snapshot, ".received.tmp");
        PartitionLog next = LogGenerations.Create(directory, incarnation, options.Log, snapshot.Index, now);
        log.Dispose();
        log = next;
        pendingTruncation = null;
        LogGenerations.DeleteOthers(directory, snapshot.Index);
        SnapshotFiles.Prune(directory);
    }

    /// <summary>Closes cleanly, so that the next startup needs no recovery.</summary>
    public void Close(HardState state, long commit)
    {
        log.Close();
        SaveHardState(state, commit, isFlushed: true);
        Dispose();
    }

    public void Dispose()
    {
        log.Dispose();
        hardState.Dispose();
        builder.Dispose();
    }

    private SharedBuffer Encode(in RaftEntry entry, UnixMillis now)
    {
        Invariant.Check(entry.Term <= int.MaxValue, "a term fits the epoch field of a batch", int.MaxValue, entry.Term);
        using SharedBuffer value = SharedBuffer.Rent(EntryRecord.HeaderSize + entry.Payload.Length);
        EntryRecord.Write(entry, value.Span);
        builder.Reset();
        bool fits = builder.TryAppend(now, [], keyIsNull: true, value.Span, valueIsNull: false, [], options.Log.SegmentBytes);
        Invariant.Check(fits, "an entry fits a segment");
        SharedBuffer batch = builder.Build();
        RecordBatchHeader.Stamp(batch.Span, new Offset(entry.Index - 1), new LeaderEpoch((int)entry.Term));
        return batch;
    }
}
