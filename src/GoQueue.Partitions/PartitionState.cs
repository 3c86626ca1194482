using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Jobs;
using GoQueue.Partitions.Lanes;
using GoQueue.Partitions.MessageIds;
using GoQueue.Partitions.Parts;
using GoQueue.Partitions.Pending;
using GoQueue.Partitions.Producers;
using GoQueue.Partitions.Schedule;
using GoQueue.Partitions.Snapshots;
using GoQueue.Partitions.Tiering;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Partitions;

/// <summary>
/// The state that every replica derives from a partition's log, divided into parts. <see cref="Decide"/> and the parts' accessors only
/// read. <see cref="Apply"/> is the only writer and accepts whatever the log contains.
/// </summary>
/// <remarks>
/// <para>Owned by the partition loop: not thread-safe, with no clock and no tasks. A batch from a known producer allocates nothing.</para>
/// <para>Followers and replay apply one batch at a time. A leader writes groups and checks each batch against earlier ones in its group, so
/// it updates producers and message ids before the append. For each batch it decides, stamps and calls <see cref="ApplyAhead"/>; then it
/// appends the group. On failure, <see cref="RollbackTo"/> undoes the group. On success, <see cref="ApplyAppended"/> applies the rest in
/// log order. A duplicate may therefore refer to unflushed offsets, and its response must wait for them as the original's does.</para>
/// <para>Both paths give the same state. Producers and message ids change only through data batches, in log order on both paths, and
/// through marks. A mark is appended in its own group, so no batch is applied ahead of it. All other parts change only after the append and
/// do not read those two.</para>
/// </remarks>
public sealed class PartitionState
{
    /// <summary>
    /// Maximum producers per partition, about 200 bytes each. Further producers get Overloaded until idle ones expire. Evicting a live
    /// producer instead would let its retries be written twice.
    /// </summary>
    public const int DefaultMaxProducers = 200_000;

    /// <summary>The number of state records after which a compacted log gets a snapshot record.</summary>
    private const int RecordsPerSnapshot = 1000;

    private const int CursorsAt = 1;
    private const int TransactionsAt = 3;
    private const int JobsAt = 7;

    private readonly ProducerPart producers;
    private readonly IStatePart[] parts; // the producers first
    private readonly Offset[] foldedTo; // per part: batches below this offset are already applied
    private readonly bool[] isRead; // per part: whether the snapshot had its section
    private readonly List<StateSnapshot.Section> unknownSections = [];
    private Offset unknownFrom = Offset.None; // the first state record of an unknown type
    private JobRecorder? recorder;
    private int recordsSinceSnapshot; // not replicated state; used only by the leader

    public PartitionState(int maxProducers = DefaultMaxProducers)
    {
        Invariant.Check(maxProducers > 0, "a partition remembers at least one producer");
        producers = new ProducerPart(maxProducers);
        parts =
        [
            producers,
            new CursorPart(),
            new SchedulePart(),
            new TransactionPart(),
            MessageIds,
            new LanePart(),
            new TierPart(),
            new JobHistoryPart(),
        ];
        foldedTo = new Offset[parts.Length];
        isRead = new bool[parts.Length];
    }

    /// <summary>Producers remembered now.</summary>
    public int ProducerCount => producers.Count;

    public IEnumerable<ProducerStatus> Producers => producers.List();

    /// <summary>The consumer group cursors. Do not cache: a snapshot record replaces the instance.</summary>
    public CursorPart Cursors => (CursorPart)parts[CursorsAt];

    /// <summary>The delayed messages. Do not cache: a snapshot record replaces the instance.</summary>
    public SchedulePart Schedule => (SchedulePart)parts[2];

    /// <summary>The open and aborted transactions. Do not cache: a snapshot record replaces the instance.</summary>
    public TransactionPart Transactions => (TransactionPart)parts[TransactionsAt];

    /// <summary>The message ids used for deduplication.</summary>
    public MessageIdPart MessageIds { get; } = new();

    /// <summary>The priority index, readable from any thread. Do not cache: a snapshot record replaces the instance.</summary>
    public LanePart Lanes => (LanePart)parts[5];

    /// <summary>The ranges in the object store. Do not cache: a snapshot record replaces the instance.</summary>
    public TierPart Tier => (TierPart)parts[6];

    /// <summary>The ids and outcomes of jobs.</summary>
    public JobHistoryPart Jobs => (JobHistoryPart)parts[JobsAt];

    /// <summary>The parts' long-lived entries by section number. The caller writes their seals to files.</summary>
    public IEnumerable<(short Part, PendingSeals Entries)> Pending =>
        parts.Where(static part => part.Pending is not null).Select(static part => (part.Section, part.Pending!));

    /// <inheritdoc cref="PendingSeals.UnsealedBytes"/>
    public long UnsealedBytes => MessageIds.UnsealedBytes + Schedule.Entries.UnsealedBytes + Jobs.Entries.UnsealedBytes;

    /// <inheritdoc cref="PendingSeals.UnwrittenBytes"/>
    public long UnwrittenBytes => MessageIds.UnwrittenBytes + Schedule.Entries.UnwrittenBytes + Jobs.Entries.UnwrittenBytes;

    /// <summary>An estimate of the memory that <see cref="WriteMerge"/> reduces.</summary>
    public long RangeBytes => (Cursors.HiddenRanges + Lanes.Ranges) * 48L;

    /// <summary>
    /// Counts the seals toward the next snapshot. Those of the job history count eightfold, because a lookup reads every file, and files
    /// merge only after snapshots.
    /// </summary>
    public long SealCount => MessageIds.SealCount + Schedule.Entries.SealCount + (8 * Jobs.Entries.SealCount);

    /// <summary>Whether any sealed entries are not in a file yet. Checked after every batch.</summary>
    public bool HasUnwritten
    {
        get
        {
            foreach (IStatePart part in parts)
            {
                if (part.Pending is { Unwritten.Count: > 0 })
                {
                    return true;
                }
            }

            return false;
        }
    }

    /// <summary>
    /// Applied batches that the same state would not have accepted. Not zero after replaying a compacted log; worth a warning in live
    /// replication. Not part of the state.
    /// </summary>
    public long AnomalyCount => producers.AnomalyCount;

    /// <summary>The number of malformed state records skipped. Not part of the state.</summary>
    public long MalformedRecordCount { get; private set; }

    /// <summary>The number of state records applied, which dominate replay time. Not part of the state.</summary>
    public long AppliedRecords { get; private set; }

    /// <summary>
    /// The offset from which to replay after <see cref="ReadSnapshot"/>. Parts that are further ahead skip what they have already applied.
    /// </summary>
    public Offset FoldedTo => foldedTo.Min();

    /// <summary>
    /// Decides whether a new batch may be appended (I1 to I4), without changing state. Errors: <see cref="ErrorCode.OutOfOrderSequence"/>,
    /// <see cref="ErrorCode.DuplicateSequence"/>, <see cref="ErrorCode.InvalidProducerEpoch"/> (also for a write after its transaction's
    /// marker), <see cref="ErrorCode.ConcurrentTransactions"/>, <see cref="ErrorCode.InvalidArgument"/> (invalid producer identity), and
    /// <see cref="ErrorCode.Overloaded"/> (a new producer beyond <see cref="DefaultMaxProducers"/>).
    /// </summary>
    /// <remarks>
    /// Batches without a producer id, including most state records, are always accepted. A marker that already exists is a duplicate. The
    /// batch must be validated; its offsets are ignored.
    /// </remarks>
    /// <param name="since">The first epoch of a client whose sequences continue across transactions; otherwise -1.</param>
    public ProducerDecision Decide(in RecordBatchHeader header, short since = -1)
    {
        ProducerDecision decision = producers.Decide(header, since);
        return decision.IsAccept && Transactions.Rejects(header, out ProducerDecision? rejection) ? rejection.Value : decision;
    }

    /// <summary>
    /// Applies a stored batch, possibly compacted, in log order. Never throws because of its content, since the log is authoritative. An
    /// out-of-sequence batch (I2) resets its producer's state.
    /// </summary>
    /// <param name="batch">As stored. A compacted batch may be empty and still carries its sequence (I5).</param>
    public void Apply(ReadOnlySpan<byte> batch)
    {
        RecordBatchHeader header = new(batch);
        if (header.BaseOffset >= foldedTo[0])
        {
            producers.Apply(header);
        }

        ApplyAppended(batch);
    }

    /// <summary>Leader only: before the append, applies the parts of a batch against which the next batch is checked.</summary>
    /// <param name="stamped">The header with its final offsets.</param>
    /// <returns>False if the batch was out of sequence, which <see cref="AnomalyCount"/> counts.</returns>
    public bool ApplyAhead(in RecordBatchHeader stamped)
    {
        MessageIds.ApplyAhead(stamped);
        return producers.Apply(stamped);
    }

    /// <summary>Leader only: after the append, applies the rest of a batch, in log order.</summary>
    public void ApplyAppended(ReadOnlySpan<byte> batch)
    {
        RecordBatchHeader header = new(batch);
        if (!header.IsControl)
        {
            RecorderAt(header.BaseOffset)?.Index(header, batch);
        }

        for (int i = 1; i < parts.Length; i++)
        {
            if (header.BaseOffset >= foldedTo[i])
            {
                parts[i].Apply(header, batch);
            }
        }

        if (header.IsControl)
        {
            ApplyRecords(header, batch);
        }
    }

    /// <summary>Sets a rollback point and invalidates earlier ones. Call before each group commit.</summary>
    public StateMark Mark()
    {
        MessageIds.Mark();
        return producers.Undo.Mark();
    }

    /// <summary>
    /// Undoes every <see cref="ApplyAhead"/> since the mark, after a failed append. The mark remains valid for a retry. It must be the
    /// newest mark, with at most 65,536 changes after it.
    /// </summary>
    public void RollbackTo(StateMark mark)
    {
        MessageIds.RollBack();
        producers.RollbackTo(mark);
    }

    /// <summary>
    /// Returns the record that the leader must append, in its own group, to expire producers idle for <paramref name="idle"/> or up to a
    /// sixteenth longer. That time must exceed every retry period (I3; one day by default). Returns null if none is due, which soon holds
    /// for an idle partition. The caller owns the buffer.
    /// </summary>
    public SharedBuffer? ProducerMarkDue(UnixMillis now, TimeSpan idle) => producers.MarkDue(now, idle);

    public bool HasProducer(ProducerId id) => producers.Contains(id);

    /// <summary>
    /// Returns the record that moves the entries of the part that uses the most memory to a file. It needs format level 4,
    /// and its own group. The caller owns the buffer.
    /// </summary>
    public SharedBuffer WriteSeal(UnixMillis now) =>
        StateRecord.Write(
            Jobs.Entries.UnsealedBytes > Math.Max(MessageIds.UnsealedBytes, Schedule.Entries.UnsealedBytes) ? StateRecordTypes.HistorySealed
                : MessageIds.UnsealedBytes >= Schedule.Entries.UnsealedBytes ? StateRecordTypes.IdsSealed
                : StateRecordTypes.ScheduleSealed,
            now,
            [0]
        );

    /// <summary>Like <see cref="WriteSeal"/>, for the record that merges the older ranges of state records or of priorities.</summary>
    public SharedBuffer WriteMerge(UnixMillis now) =>
        StateRecord.Write(
            Cursors.HiddenRanges >= Lanes.Ranges ? StateRecordTypes.HiddenRangesMerged : StateRecordTypes.LaneRangesMerged,
            now,
            [0]
        );

    /// <summary>
    /// Returns the snapshot record that the leader of a compacted log must append, in its own group. It covers all parts except producers
    /// and message ids, whose batches compaction keeps. Earlier state records can then be compacted away without affecting a replica that
    /// replays from the start. Returns null if there are few new state records, if the snapshot exceeds <paramref name="maxBytes"/>, or if
    /// a part has entries in files. The caller owns the buffer.
    /// </summary>
    public SharedBuffer? SnapshotRecordDue(UnixMillis now, Offset end, int maxBytes)
    {
        if (
            recordsSinceSnapshot < RecordsPerSnapshot
            || parts.Any(static part => part is { IsKeptByCompaction: false, Pending.IsInMemory: false })
        )
        {
            return null;
        }

        recordsSinceSnapshot = 0;
        ReadOnlyMemory<byte> snapshot = Snapshot(end, [.. parts.Where(static part => !part.IsKeptByCompaction)]).Write();
        return snapshot.Length <= maxBytes ? StateRecord.Write(ControlRecordKey.StateSnapshot, now, snapshot.Span) : null;
    }

    /// <summary>Captures the current state. Fast regardless of size; the cost is in writing the snapshot.</summary>
    /// <param name="end">The end of the applied log.</param>
    public StateSnapshot Snapshot(Offset end) => Snapshot(end, parts);

    private StateSnapshot Snapshot(Offset end, ReadOnlySpan<IStatePart> written)
    {
        List<StateSnapshot.Section> sections = [.. unknownSections];
        foreach (IStatePart part in written)
        {
            if (part.IsUnused && unknownFrom.IsNone)
            {
                // Omit an unused part, as older releases did. After an unknown record, a missing section would mean replay from that
                // record.
                continue;
            }

            sections.Add(new StateSnapshot.Section(part.Section, part.WrittenVersion, end, part.Freeze()));
        }

        sections.Sort(static (one, other) => one.Number.CompareTo(other.Number));
        return new StateSnapshot(unknownFrom, sections);
    }

    /// <summary>
    /// Reads a snapshot from <see cref="StateSnapshot.Write()"/> or an older release. Returns <see cref="ErrorCode.CorruptLog"/> for
    /// anything else; the caller then replays the log.
    /// </summary>
    /// <param name="snapshot">The complete snapshot.</param>
    /// <param name="at">The log end offset at the time of the snapshot.</param>
    public static Result<PartitionState> ReadSnapshot(ReadOnlySpan<byte> snapshot, Offset at)
    {
        PartitionState state = new();
        if (SnapshotReader.Read(snapshot, at, state) is { } error)
        {
            return error;
        }

        if (state.FoldedTo <= state.unknownFrom)
        {
            state.unknownFrom = Offset.None; // the record will be replayed and may be known now
        }

        return state;
    }

    /// <summary>
    /// Prepares for a snapshot's sections. A part without a section is newer than the snapshot's writer, so it replays from the first
    /// unknown state record.
    /// </summary>
    internal void ExpectSections(Offset at, Offset firstUnknown)
    {
        unknownFrom = firstUnknown;
        foldedTo.AsSpan().Fill(firstUnknown.IsNone ? at : Offset.Min(at, firstUnknown));
    }

    internal bool TryTakeSection(short number, short version, Offset upTo, ReadOnlySpan<byte> section)
    {
        int index = Array.FindIndex(parts, part => part.Section == number);
        if (index < 0)
        {
            byte[] kept = section.ToArray();
            unknownSections.Add(new StateSnapshot.Section(number, version, upTo, to => to.Write(kept)));
            return true;
        }

        foldedTo[index] = upTo;
        isRead[index] = true;
        return version <= parts[index].SectionVersion && parts[index].TryRead(version, section);
    }

    /// <summary>
    /// Applies a snapshot record. Restores state that compaction dropped; has no effect on a replica that applied all earlier records.
    /// </summary>
    private bool TryTakeSnapshot(in RecordBatchHeader header, ReadOnlySpan<byte> batch, ReadOnlySpan<byte> snapshot)
    {
        PartitionState taken = new();
        if (SnapshotReader.Read(snapshot, header.BaseOffset, taken) is not null)
        {
            return false;
        }

        for (int i = 1; i < parts.Length; i++)
        {
            if (taken.isRead[i] && header.BaseOffset >= foldedTo[i])
            {
                (parts[i] as TransactionPart)?.HandOverTo(taken.Transactions);
                parts[i] = taken.parts[i];
                parts[i].Apply(header, batch);
            }
        }

        recordsSinceSnapshot = 0;
        return true;
    }

    private JobRecorder? RecorderAt(Offset batch) => Jobs.IsOn && batch >= foldedTo[JobsAt] ? recorder ??= new JobRecorder(this) : null;

    private void ApplyRecords(in RecordBatchHeader header, ReadOnlySpan<byte> batch)
    {
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out Error? error);
        MalformedRecordCount += error is null ? 0 : 1;
        foreach (Record record in reader)
        {
            if (!ControlRecordKey.TryRead(record.Key, out ControlRecordKey key) || record.ValueIsNull)
            {
                MalformedRecordCount++;
                continue;
            }

            if (key.Type == ControlRecordKey.StateSnapshot)
            {
                MalformedRecordCount += TryTakeSnapshot(header, batch, record.Value) ? 0 : 1;
                continue;
            }

            recordsSinceSnapshot++;
            AppliedRecords++;
            ApplyRecord(
                header,
                new StateRecord(record.Offset, key.Type, record.Timestamp, record.Value, header.ProducerId, header.ProducerEpoch)
            );
            if (key.Type == ControlRecordKey.CommitMarker)
            {
                foreach (EnlistedRecord enlisted in Transactions.TakeCommitted())
                {
                    ApplyRecord(
                        header,
                        new StateRecord(enlisted.Offset, enlisted.Type, enlisted.Time, enlisted.Value.Span, ProducerId.None, -1)
                    );
                }
            }
            else if (
                key.Type == ControlRecordKey.AbortMarker
                && Transactions.TakeWithdrawn() is { Count: > 0 } withdrawn
                && header.BaseOffset >= foldedTo[CursorsAt]
            )
            {
                Cursors.Hide(withdrawn);
            }
        }
    }

    /// <param name="header">The header of the batch that makes the record take effect.</param>
    /// <param name="record">A record of that batch, or of the transaction that it commits.</param>
    private void ApplyRecord(in RecordBatchHeader header, in StateRecord record)
    {
        if (record.Type is StateRecordTypes.DelayedPurged or StateRecordTypes.DelayedSkipped)
        {
            Schedule.InvalidateDelivery(); // its batches may mix purged messages with others
        }

        int index = 0;
        while (index < parts.Length && !parts[index].Takes(record.Type))
        {
            index++;
        }

        if (index == parts.Length)
        {
            unknownFrom = unknownFrom.IsNone ? header.BaseOffset : unknownFrom;
        }
        else if (
            header.BaseOffset >= foldedTo[index]
            && !(RecorderAt(header.BaseOffset)?.TryApply(parts[index], record) ?? parts[index].TryApply(record))
        )
        {
            MalformedRecordCount++;
        }

        if (
            record.Type == StateRecordTypes.MessageCancelled
            && !Cursors.Purging.IsEmpty
            && ScheduleRecords.CancelledId(record.Value) is var id
            && Schedule.WasCancelled(id)
        )
        {
            Cursors.ForgetDelayed(id);
        }
    }
}
