using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Parts;

namespace GoQueue.Partitions.Producers;

/// <summary>
/// Idempotent producers (semantics I1 to I5). The only part that is folded ahead of the append, because the next batch of a group is judged against it; so it
/// is the only one that takes back. Producers are forgotten by a state record, which marks the time as well: whoever has not appended since a mark that is
/// older than the idle time is named by the next.
/// </summary>
internal sealed class ProducerPart(int maxProducers) : IStatePart
{
    public const short SectionNumber = 1;

    /// <summary>Marks within one idle time, and how precise it is kept.</summary>
    private const int MarksPerIdleTime = 16;

    /// <summary>More are kept only when the idle time was made longer; then the oldest go, and producers with them stay a little longer.</summary>
    private const int MaxMarks = 4 * MarksPerIdleTime;

    private readonly ProducerTable producers = new();
    private readonly List<TimeMark> marks = [];
    private UnixMillis unmarkedSince = UnixMillis.None; // not folded: when this leader first saw that a mark will be needed

    public short Section => SectionNumber;

    public short SectionVersion => ProducerSection.Version;

    public bool IsKeptByCompaction => true;

    public int Count => producers.Count;

    public long AnomalyCount { get; private set; }

    public UndoLog Undo => producers.Undo;

    public void RollbackTo(StateMark mark) => producers.RollbackTo(mark);

    /// <param name="since">The first epoch of a client whose sequences go on in the next ones; -1 for others.</param>
    public ProducerDecision Decide(in RecordBatchHeader header, short since)
    {
        if (!CarriesSequence(header))
        {
            return header.ProducerId.IsNone ? ProducerDecision.Accept() : DecideOfTransaction(header);
        }

        if (!HasSaneSequence(header))
        {
            return ProducerDecision.Refuse(
                ErrorCode.InvalidArgument,
                $"producer {header.ProducerId} needs an epoch and a base sequence of 0 or more, the batch carries {header.ProducerEpoch} and {header.BaseSequence}");
        }

        ref readonly ProducerEntry entry = ref producers.Find(header.ProducerId);
        if (!Unsafe.IsNullRef(in entry))
        {
            return entry.Decide(header.ProducerEpoch, SequenceOf(header), header.LastOffsetDelta, since);
        }

        if (header.IsTransactional && SequenceOf(header) != 0)
        {
            return since >= 0 ? ProducerDecision.Refuse(ErrorCode.UnknownProducer,
                $"the partition has no state for producer {header.ProducerId}, whose batch has sequence "
                + $"{header.BaseSequence}; initialize the producer again") : ProducerDecision.Refuse(ErrorCode.OutOfOrderSequence,
                "the first batch of a transaction in a partition must have sequence 0, but the batch of producer "
                + $"{header.ProducerId} has {header.BaseSequence}"); // T4
        }

        // I3: nothing is known, so any sequence is as good as the next one.
        return producers.Count < maxProducers
            ? ProducerDecision.Accept()
            : ProducerDecision.Refuse(ErrorCode.Overloaded,
                $"the partition has reached the limit of {producers.Count} producers; retry after idle producers have expired");
    }

    /// <summary>False when the batch was out of line.</summary>
    public bool Apply(in RecordBatchHeader stamped)
    {
        if (!CarriesSequence(stamped))
        {
            return stamped.ProducerId.IsNone || (stamped.IsTransactional ? EndTransaction(stamped) : DecideOfTransaction(stamped).IsAccept);
        }

        if (!HasSaneSequence(stamped))
        {
            AnomalyCount++;
            return false;
        }

        BatchTrace batch = ProducerEntry.TraceOf(stamped) with { BaseSequence = SequenceOf(stamped) };
        ref readonly ProducerEntry known = ref producers.Find(stamped.ProducerId);
        if (Unsafe.IsNullRef(in known))
        {
            bool isFirst = !stamped.IsTransactional || batch.BaseSequence == 0;
            AnomalyCount += isFirst ? 0 : 1;
            producers.Add(ProducerEntry.StartingWith(stamped.ProducerId, stamped.ProducerEpoch, batch));
            return isFirst;
        }

        // In a transaction a sequence may go on from the one before; where it began anew, it did so at 0.
        bool goesOn = stamped.IsTransactional && stamped.ProducerEpoch > known.Epoch && batch.BaseSequence > 0 && batch.BaseSequence == known.NextSequence;
        bool inSequence = goesOn || known.IsInSequence(stamped.ProducerEpoch, batch.BaseSequence);
        ref ProducerEntry entry = ref producers.Change(stamped.ProducerId);
        if (goesOn || (inSequence && entry.Epoch == stamped.ProducerEpoch))
        {
            entry = goesOn ? entry.At(stamped.ProducerEpoch) : entry;
            entry.Remember(batch);
        }
        else
        {
            entry = ProducerEntry.StartingWith(stamped.ProducerId, stamped.ProducerEpoch, batch);
        }

        AnomalyCount += inSequence ? 0 : 1;
        return inSequence;
    }

    /// <summary>
    /// The mark that is due now, or null: when there is somebody to forget, or somebody has appended since the last mark and an interval has passed. So a partition
    /// at rest gets one more of each, and then none.
    /// </summary>
    public SharedBuffer? MarkDue(UnixMillis now, TimeSpan idle)
    {
        long idleMillis = (long)idle.TotalMilliseconds;
        int idleSince = marks.FindLastIndex(mark => now.Value - mark.Time.Value >= idleMillis);
        Offset forgotten = idleSince < 0 ? Offset.None : marks[idleSince].Offset;
        Offset marked = marks.Count == 0 ? Offset.None : marks[^1].Offset;
        bool isUnmarked = false;
        foreach (ProducerEntry[] page in producers.Pages)
        {
            foreach (ref readonly ProducerEntry entry in page.AsSpan())
            {
                if (entry.BatchCount > 0 && entry.Batch(0).BaseOffset is var last)
                {
                    isUnmarked |= last > marked;
                    if (last < forgotten)
                    {
                        return WriteMark(now, forgotten);
                    }
                }
            }
        }

        unmarkedSince = !isUnmarked ? UnixMillis.None : unmarkedSince.IsNone ? now : unmarkedSince;
        return isUnmarked && Math.Abs(now.Value - unmarkedSince.Value) >= idleMillis / MarksPerIdleTime ? WriteMark(now, forgotten) : null;
    }

    /// <param name="now">The leader's clock.</param>
    /// <param name="forgotten">Producers whose last batch lies below go; none when nobody goes.</param>
    public static SharedBuffer WriteMark(UnixMillis now, Offset forgotten)
    {
        Span<byte> value = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(value, forgotten.Value);
        return StateRecord.Write(StateRecordTypes.ProducerMark, now, value);
    }

    public bool Takes(short recordType) => recordType == StateRecordTypes.ProducerMark;

    void IStatePart.Apply(in RecordBatchHeader header, ReadOnlySpan<byte> batch) => Apply(header);

    public bool TryApply(in StateRecord record)
    {
        if (record.Value.Length < sizeof(long))
        {
            return false;
        }

        Offset forgotten = new(BinaryPrimitives.ReadInt64BigEndian(record.Value));
        if (!forgotten.IsNone)
        {
            producers.RemoveBelow(forgotten);
            marks.RemoveAll(mark => mark.Offset <= forgotten);
        }

        marks.Add(new TimeMark(record.Offset, record.Time));
        unmarkedSince = UnixMillis.None;
        if (marks.Count > MaxMarks)
        {
            marks.RemoveAt(0);
        }

        return true;
    }

    public Action<IBufferWriter<byte>> Freeze()
    {
        TimeMark[] frozenMarks = [.. marks];
        ProducerEntry[][] frozen = producers.Freeze();
        return to => ProducerSection.Write(frozenMarks, frozen, to);
    }

    public bool TryRead(short version, ReadOnlySpan<byte> section) => ProducerSection.TryRead(version, section, marks, producers);

    /// <summary>
    /// Of a marker, or of state records that take part in a transaction. A marker carries a higher epoch than its transaction (T5), so what is written or enlisted behind it is fenced; one that is
    /// there already is answered when that is committed. It stands at or before the oldest batch that is remembered.
    /// </summary>
    private ProducerDecision DecideOfTransaction(in RecordBatchHeader header)
    {
        if (header.ProducerEpoch < 0)
        {
            return ProducerDecision.Refuse(ErrorCode.InvalidArgument,
                $"a transaction of producer {header.ProducerId} must have an epoch of 0 or more, not {header.ProducerEpoch}");
        }

        ref readonly ProducerEntry known = ref producers.Find(header.ProducerId);
        if (Unsafe.IsNullRef(in known) || known.Epoch < header.ProducerEpoch || (known.Epoch == header.ProducerEpoch && !header.IsTransactional))
        {
            return ProducerDecision.Accept();
        }

        BatchTrace oldest = known.Batch(known.BatchCount - 1);
        return header.IsTransactional
            ? ProducerDecision.Duplicate(oldest.BaseOffset, oldest.BaseOffset, oldest.MaxTimestamp)
            : ProducerDecision.Refuse(ErrorCode.InvalidProducerEpoch,
                $"the transaction of producer {header.ProducerId} at epoch {header.ProducerEpoch} has ended in this partition; the "
                + $"producer is at epoch {known.Epoch}");
    }

    /// <summary>The marker counts as a batch before sequence 0, or as one without records where the sequence goes on: the next transaction begins there, and idle producers are forgotten all the same.</summary>
    private bool EndTransaction(in RecordBatchHeader marker)
    {
        if (marker.ProducerEpoch < 0)
        {
            AnomalyCount++;
            return false;
        }

        ref readonly ProducerEntry known = ref producers.Find(marker.ProducerId);
        ProducerEntry ended = ProducerEntry.StartingWith(marker.ProducerId, marker.ProducerEpoch, new BatchTrace(int.MaxValue, 0, marker.BaseOffset, marker.MaxTimestamp));
        if (Unsafe.IsNullRef(in known))
        {
            producers.Add(ended);
            return true;
        }

        if (marker.BaseSequence == SequenceNumbers.Kept)
        {
            // Batches of the transaction before are no repeats any more: what comes with their sequences now is either late or another message, and neither may be called stored.
            ended = ProducerEntry.StartingWith(marker.ProducerId, marker.ProducerEpoch, new BatchTrace(known.NextSequence, -1, marker.BaseOffset, marker.MaxTimestamp));
        }

        bool isNewer = known.Epoch < marker.ProducerEpoch;
        AnomalyCount += isNewer ? 0 : 1;
        producers.Change(marker.ProducerId) = ended;
        return isNewer;
    }

    /// <summary>State records have no sequence; those of transactions only name their producer.</summary>
    private static bool CarriesSequence(in RecordBatchHeader batch) => !batch.ProducerId.IsNone && !batch.IsControl;

    private bool HasSaneSequence(in RecordBatchHeader batch) =>
        batch.ProducerEpoch >= 0 && SequenceOf(batch) >= 0 && batch.LastOffsetDelta >= 0;

    /// <summary>In a transaction a batch may leave it open (-1): it is the next one then, and not recognised when it is repeated.</summary>
    private int SequenceOf(in RecordBatchHeader batch)
    {
        if (batch.BaseSequence != -1 || !batch.IsTransactional)
        {
            return batch.BaseSequence;
        }

        ref readonly ProducerEntry known = ref producers.Find(batch.ProducerId);
        return Unsafe.IsNullRef(in known) || known.Epoch != batch.ProducerEpoch ? 0 : known.Batch(0).NextSequence;
    }
}
