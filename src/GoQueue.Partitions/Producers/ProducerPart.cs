using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Parts;

namespace GoQueue.Partitions.Producers;

/// <summary>
/// Idempotent producer state (I1 to I5). It is applied before the append and supports rollback, because each batch of a group commit is
/// checked against it. Producers expire through timestamped state records called marks: a new mark expires the producers that have not
/// appended since a mark older than the idle time.
/// </summary>
internal sealed class ProducerPart(int maxProducers) : IStatePart
{
    public const short SectionNumber = 1;

    /// <summary>Marks per idle period, which sets the precision of expiry.</summary>
    private const int MarksPerIdleTime = 16;

    /// <summary>Exceeded only after the idle time is increased. The oldest marks are then dropped, which delays expiry slightly.</summary>
    private const int MaxMarks = 4 * MarksPerIdleTime;

    private readonly ProducerTable producers = new();
    private readonly List<TimeMark> marks = [];
    private UnixMillis unmarkedSince = UnixMillis.None; // not replicated: when this leader first saw that a mark is needed

    public short Section => SectionNumber;

    public short SectionVersion => ProducerSection.Version;

    public bool IsKeptByCompaction => true;

    public int Count => producers.Count;

    public long AnomalyCount { get; private set; }

    public UndoLog Undo => producers.Undo;

    public bool Contains(ProducerId id) => !Unsafe.IsNullRef(in producers.Find(id));

    public void RollbackTo(StateMark mark) => producers.RollbackTo(mark);

    /// <param name="since">The first epoch of a client whose sequences continue across epochs; otherwise -1.</param>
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
                $"producer {header.ProducerId} needs an epoch and a base sequence of 0 or more, the batch carries {header.ProducerEpoch} and {header.BaseSequence}"
            );
        }

        ref readonly ProducerEntry entry = ref producers.Find(header.ProducerId);
        if (!Unsafe.IsNullRef(in entry))
        {
            return entry.Decide(header.ProducerEpoch, SequenceOf(header), header.LastOffsetDelta, since);
        }

        if (header.IsTransactional && SequenceOf(header) != 0)
        {
            return since >= 0
                ? ProducerDecision.Refuse(
                    ErrorCode.UnknownProducer,
                    $"the partition has no state for producer {header.ProducerId}, whose batch has sequence "
                        + $"{header.BaseSequence}; initialize the producer again"
                )
                : ProducerDecision.Refuse(
                    ErrorCode.OutOfOrderSequence,
                    "the first batch of a transaction in a partition must have sequence 0, but the batch of producer "
                        + $"{header.ProducerId} has {header.BaseSequence}"
                ); // T4
        }

        // I3: accept any sequence from an unknown producer.
        return producers.Count < maxProducers
            ? ProducerDecision.Accept()
            : ProducerDecision.Refuse(
                ErrorCode.Overloaded,
                $"the partition has reached the limit of {producers.Count} producers; retry after idle producers have expired"
            );
    }

    /// <summary>Applies a batch. Returns false if it was out of sequence.</summary>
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

        // A transaction either continues the previous transaction's sequence or restarts at 0.
        bool goesOn =
            stamped.IsTransactional
            && stamped.ProducerEpoch > known.Epoch
            && batch.BaseSequence > 0
            && batch.BaseSequence == known.NextSequence;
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
    /// Returns a mark if a producer can expire, or if one has appended since the last mark and an interval has passed. Otherwise returns
    /// null. An idle partition thus gets one mark of each kind and then none.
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

        unmarkedSince =
            !isUnmarked ? UnixMillis.None
            : unmarkedSince.IsNone ? now
            : unmarkedSince;
        return isUnmarked && Math.Abs(now.Value - unmarkedSince.Value) >= idleMillis / MarksPerIdleTime ? WriteMark(now, forgotten) : null;
    }

    /// <param name="now">The leader's clock.</param>
    /// <param name="forgotten">Producers whose last batch is below this offset expire. None expires no producer.</param>
    public static SharedBuffer WriteMark(UnixMillis now, Offset forgotten)
    {
        Span<byte> value = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(value, forgotten.Value);
        return StateRecord.Write(StateRecordTypes.ProducerMark, now, value);
    }

    public IEnumerable<ProducerStatus> List() =>
        producers
            .Pages.ToArray()
            .SelectMany(static page => page)
            .Where(static entry => entry.BatchCount > 0)
            .Select(static entry => new ProducerStatus(entry.Id, entry.Epoch, entry.NextSequence - 1, entry.Batch(0).MaxTimestamp));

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
    /// Classifies a marker or transactional state records. A marker has a higher epoch than its transaction (T5), so it fences later
    /// writes. A duplicate marker is acknowledged once the original commits; the original is at or before the oldest remembered batch.
    /// </summary>
    private ProducerDecision DecideOfTransaction(in RecordBatchHeader header)
    {
        if (header.ProducerEpoch < 0)
        {
            return ProducerDecision.Refuse(
                ErrorCode.InvalidArgument,
                $"a transaction of producer {header.ProducerId} must have an epoch of 0 or more, not {header.ProducerEpoch}"
            );
        }

        ref readonly ProducerEntry known = ref producers.Find(header.ProducerId);
        if (
            Unsafe.IsNullRef(in known)
            || known.Epoch < header.ProducerEpoch
            || (known.Epoch == header.ProducerEpoch && !header.IsTransactional)
        )
        {
            return ProducerDecision.Accept();
        }

        BatchTrace oldest = known.Batch(known.BatchCount - 1);
        return header.IsTransactional
            ? ProducerDecision.Duplicate(oldest.BaseOffset, oldest.BaseOffset, oldest.MaxTimestamp)
            : ProducerDecision.Refuse(
                ErrorCode.InvalidProducerEpoch,
                $"the transaction of producer {header.ProducerId} at epoch {header.ProducerEpoch} has ended in this partition; the "
                    + $"producer is at epoch {known.Epoch}"
            );
    }

    /// <summary>
    /// Records a marker as the batch before sequence 0, or as an empty batch if the sequence continues. This sets the next transaction's
    /// first sequence and keeps idle expiry working.
    /// </summary>
    private bool EndTransaction(in RecordBatchHeader marker)
    {
        if (marker.ProducerEpoch < 0)
        {
            AnomalyCount++;
            return false;
        }

        ref readonly ProducerEntry known = ref producers.Find(marker.ProducerId);
        ProducerEntry ended = ProducerEntry.StartingWith(
            marker.ProducerId,
            marker.ProducerEpoch,
            new BatchTrace(int.MaxValue, 0, marker.BaseOffset, marker.MaxTimestamp)
        );
        if (Unsafe.IsNullRef(in known))
        {
            producers.Add(ended);
            return true;
        }

        if (marker.BaseSequence == SequenceNumbers.Kept)
        {
            // Forget the previous transaction's batches. A batch with their sequences is now either late or different, and must not be
            // acknowledged as a duplicate.
            ended = ProducerEntry.StartingWith(
                marker.ProducerId,
                marker.ProducerEpoch,
                new BatchTrace(known.NextSequence, -1, marker.BaseOffset, marker.MaxTimestamp)
            );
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

    /// <summary>
    /// Returns the batch's base sequence. A transactional batch may omit it (-1); it then gets the next sequence, and its retries are not
    /// detected.
    /// </summary>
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
