using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Lanes;
using GoQueue.Partitions.MessageIds;
using GoQueue.Partitions.Parts;
using GoQueue.Partitions.Pending;
using GoQueue.Partitions.Producers;
using GoQueue.Partitions.Schedule;
using GoQueue.Partitions.Snapshots;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Partitions;

/// <summary>
/// The fold over one partition's log: parts, each of which every replica computes from the same batches. Two doors: <see cref="Decide"/> and what the parts
/// show are read, <see cref="Apply"/> is the only writer and takes what the log holds, whatever it is.
/// </summary>
/// <remarks>
/// <para>Owned by the partition's loop: one thread at a time, no clock, no tasks. A batch of a known producer allocates nothing.</para>
/// <para>A follower and a replay apply batch after batch. A leader writes groups, and judges each batch by those before it in its group, so the producers and the message ids run
/// ahead of the log: decide, stamp, <see cref="ApplyAhead"/> the next, ... then append all. When the append fails, <see cref="RollbackTo"/> takes the group back; when
/// it succeeded, <see cref="ApplyAppended"/> does the rest, in the order of the log. A duplicate may therefore name offsets that are not flushed yet; its
/// answer must wait for them like the first attempt's.</para>
/// <para>Both ways end in the same state. Producers and message ids are changed by data batches, in the order of the log both times, and by marks; a mark is appended in a group
/// of its own, so no batch runs ahead of it. All other parts are changed after the append only, and read nothing of those.</para>
/// </remarks>
public sealed class PartitionState
{
    /// <summary>
    /// Producers remembered per partition, about 200 bytes each. Beyond it new producers are refused as overloaded until idle ones expire:
    /// forgetting a live one instead would let its retries be written twice.
    /// </summary>
    public const int DefaultMaxProducers = 200_000;

    /// <summary>So many state records are worth a snapshot in the log, where it is compacted.</summary>
    private const int RecordsPerSnapshot = 1000;

    private const int CursorsAt = 1;
    private const int TransactionsAt = 3;

    private readonly ProducerPart producers;
    private readonly IStatePart[] parts; // the producers first
    private readonly Offset[] foldedTo; // of each part: batches before are in it already
    private readonly bool[] isRead; // of each part: its section was in the snapshot
    private readonly List<StateSnapshot.Section> unknownSections = [];
    private Offset unknownFrom = Offset.None; // the first state record that no part takes
    private int recordsSinceSnapshot; // not folded: for the leader's decision

    public PartitionState(int maxProducers = DefaultMaxProducers)
    {
        Invariant.Check(maxProducers > 0, "a partition remembers at least one producer");
        producers = new ProducerPart(maxProducers);
        parts = [producers, new CursorPart(), new SchedulePart(), new TransactionPart(), MessageIds, new LanePart()];
        foldedTo = new Offset[parts.Length];
        isRead = new bool[parts.Length];
    }

    /// <summary>Producers remembered now.</summary>
    public int ProducerCount => producers.Count;

    /// <summary>Where consumer groups stand. Another one after a snapshot in the log: not to be kept.</summary>
    public CursorPart Cursors => (CursorPart)parts[CursorsAt];

    /// <summary>Messages that are delivered later. Not to be kept either.</summary>
    public SchedulePart Schedule => (SchedulePart)parts[2];

    /// <summary>Transactions that are open here or were aborted. Not to be kept either.</summary>
    public TransactionPart Transactions => (TransactionPart)parts[TransactionsAt];

    /// <summary>Ids of messages, by which repeats are recognised.</summary>
    public MessageIdPart MessageIds { get; } = new();

    /// <summary>Where the messages of each priority are. Not to be kept either; may be read by any thread.</summary>
    public LanePart Lanes => (LanePart)parts[5];

    /// <summary>What parts keep for long, by the number of their section: the caller writes what they seal into files.</summary>
    public IEnumerable<(short Part, PendingSeals Entries)> Pending => parts.Where(static part => part.Pending is not null).Select(static part => (part.Section, part.Pending!));

    /// <summary>Some of it is sealed and not in a file yet. Asked after every batch.</summary>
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
    /// Applied batches that the same state would not have accepted. Not zero after replaying a compacted log; worth a warning in live replication.
    /// Not part of the state.
    /// </summary>
    public long AnomalyCount => producers.AnomalyCount;

    /// <summary>State records that made no sense and were passed over. Not part of the state.</summary>
    public long MalformedRecordCount { get; private set; }

    /// <summary>State records that were applied: they are what takes time when a log is folded again. Not part of the state.</summary>
    public long AppliedRecords { get; private set; }

    /// <summary>After <see cref="ReadSnapshot"/>: the log is to be applied from here on. Parts that are further pass over what they have.</summary>
    public Offset FoldedTo => foldedTo.Min();

    /// <summary>
    /// Whether a fresh batch may be appended (I1 to I4): codes <see cref="ErrorCode.OutOfOrderSequence"/>, <see cref="ErrorCode.DuplicateSequence"/>,
    /// <see cref="ErrorCode.InvalidProducerEpoch"/>, also for what comes behind the marker of its transaction, <see cref="ErrorCode.ConcurrentTransactions"/>,
    /// <see cref="ErrorCode.InvalidArgument"/> for an identity that makes no sense, and <see cref="ErrorCode.Overloaded"/> for a new producer when
    /// <see cref="DefaultMaxProducers"/> are remembered. Changes nothing.
    /// </summary>
    /// <remarks>Batches without a producer id, so most state records too, are always accepted; a marker that is there already is a duplicate. The batch was validated; its offsets are not looked at.</remarks>
    /// <param name="since">The first epoch of a client whose sequences go on from transaction to transaction; -1 for others.</param>
    public ProducerDecision Decide(in RecordBatchHeader header, short since = -1)
    {
        ProducerDecision decision = producers.Decide(header, since);
        return decision.IsAccept && Transactions.Refuses(header, out ProducerDecision? refusal) ? refusal.Value : decision;
    }

    /// <summary>
    /// Takes a batch of the log, in log order, fresh or compacted. Never throws for what the batch says: the leader has decided and
    /// the log is the truth, so a batch out of line (I2) starts its producer anew, exactly as if nothing had been known.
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

    /// <summary>Leader only: takes of a batch that is about to be appended what the next one is judged by.</summary>
    /// <param name="stamped">With its final offsets.</param>
    /// <returns>False when the batch was out of line; <see cref="AnomalyCount"/> has counted it.</returns>
    public bool ApplyAhead(in RecordBatchHeader stamped)
    {
        MessageIds.ApplyAhead(stamped);
        return producers.Apply(stamped);
    }

    /// <summary>Leader only: takes the rest of a batch that is in the log now, in log order.</summary>
    public void ApplyAppended(ReadOnlySpan<byte> batch)
    {
        RecordBatchHeader header = new(batch);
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

    /// <summary>Starts remembering how to take back what follows, and forgets the marks before. Call it before each group of appends.</summary>
    public StateMark Mark()
    {
        MessageIds.Mark();
        return producers.Undo.Mark();
    }

    /// <summary>
    /// Takes back every <see cref="ApplyAhead"/> since the mark, for an append that failed as a whole. The mark stays good for another try. Only the newest mark
    /// may be given, and at most 65,536 changes after it.
    /// </summary>
    public void RollbackTo(StateMark mark)
    {
        MessageIds.RollBack();
        producers.RollbackTo(mark);
    }

    /// <summary>
    /// The state record that a leader has to append now, in a group of its own, so that producers are forgotten which have not appended for <paramref name="idle"/>, or a
    /// sixteenth more (I3: that must outlive every retry; one day by default). Null when none is due, which is soon so in a partition at rest. The caller
    /// owns the reference.
    /// </summary>
    public SharedBuffer? ProducerMarkDue(UnixMillis now, TimeSpan idle) => producers.MarkDue(now, idle);

    /// <summary>
    /// The state record that the leader of a compacted log has to append now, in a group of its own: a snapshot of all parts but the producers and the message ids, whose batches
    /// compaction keeps. The state records before it may then go, and a replica that begins at the start of the log still learns what they said. Null when few have come since
    /// the last one, when it would be larger than <paramref name="maxBytes"/>, or when a part has something in files, which the log does not hold. The caller owns the reference.
    /// </summary>
    public SharedBuffer? SnapshotRecordDue(UnixMillis now, Offset end, int maxBytes)
    {
        if (recordsSinceSnapshot < RecordsPerSnapshot || parts.Any(static part => part is { IsKeptByCompaction: false, Pending.IsInMemory: false }))
        {
            return null;
        }

        recordsSinceSnapshot = 0;
        ReadOnlyMemory<byte> snapshot = Snapshot(end, [.. parts.Where(static part => !part.IsKeptByCompaction)]).Write();
        return snapshot.Length <= maxBytes ? StateRecord.Write(ControlRecordKey.StateSnapshot, now, snapshot.Span) : null;
    }

    /// <summary>The state as it is now. Takes no time to speak of, however large the state is; writing the snapshot does.</summary>
    /// <param name="end">Of the log that was applied.</param>
    public StateSnapshot Snapshot(Offset end) => Snapshot(end, parts);

    private StateSnapshot Snapshot(Offset end, ReadOnlySpan<IStatePart> written)
    {
        List<StateSnapshot.Section> sections = [.. unknownSections];
        foreach (IStatePart part in written)
        {
            if (part.IsUnused && unknownFrom.IsNone)
            {
                continue; // as before there was such a part; with an unknown record a missing section means that it is to be folded from there
            }

            sections.Add(new StateSnapshot.Section(part.Section, part.WrittenVersion, end, part.Freeze()));
        }

        sections.Sort(static (one, other) => one.Number.CompareTo(other.Number));
        return new StateSnapshot(unknownFrom, sections);
    }

    /// <summary>
    /// Reads what <see cref="StateSnapshot.Write()"/> wrote, or a program before it. Refuses anything else with <see cref="ErrorCode.CorruptLog"/>; then replay the
    /// log instead.
    /// </summary>
    /// <param name="snapshot">All of it.</param>
    /// <param name="at">Where the log ended then.</param>
    public static Result<PartitionState> ReadSnapshot(ReadOnlySpan<byte> snapshot, Offset at)
    {
        PartitionState state = new();
        if (SnapshotReader.Read(snapshot, at, state) is { } refused)
        {
            return refused;
        }

        if (state.FoldedTo <= state.unknownFrom)
        {
            state.unknownFrom = Offset.None; // seen again, and perhaps known now
        }

        return state;
    }

    /// <summary>
    /// Before the sections of a snapshot. A part without one joined later: what it would have taken begins with the first state record that was not known.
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

    /// <summary>Changes nothing on a replica that has folded all before it, and gives the others what compaction has dropped.</summary>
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
            ApplyRecord(header, new StateRecord(record.Offset, key.Type, record.Timestamp, record.Value, header.ProducerId, header.ProducerEpoch));
            if (key.Type == ControlRecordKey.CommitMarker)
            {
                foreach (EnlistedRecord enlisted in Transactions.TakeCommitted())
                {
                    ApplyRecord(header, new StateRecord(enlisted.Offset, enlisted.Type, enlisted.Time, enlisted.Value.Span, ProducerId.None, -1));
                }
            }
            else if (key.Type == ControlRecordKey.AbortMarker && Transactions.TakeWithdrawn() is { Count: > 0 } withdrawn && header.BaseOffset >= foldedTo[CursorsAt])
            {
                Cursors.Hide(withdrawn);
            }
        }
    }

    /// <param name="header">Of the batch that makes the record count.</param>
    /// <param name="record">Of that batch, or of the transaction that it commits.</param>
    private void ApplyRecord(in RecordBatchHeader header, in StateRecord record)
    {
        int index = 0;
        while (index < parts.Length && !parts[index].Takes(record.Type))
        {
            index++;
        }

        if (index == parts.Length)
        {
            unknownFrom = unknownFrom.IsNone ? header.BaseOffset : unknownFrom;
        }
        else if (header.BaseOffset >= foldedTo[index] && !parts[index].TryApply(record))
        {
            MalformedRecordCount++;
        }
    }
}
