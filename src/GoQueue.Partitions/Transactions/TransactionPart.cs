using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.MessageIds;
using GoQueue.Partitions.Parts;
using GoQueue.Partitions.Producers;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Partitions.Transactions;

/// <summary>
/// Tracks a partition's open and aborted transactions (docs/internals/rules.md RC1, RC2). A transaction is a producer at one epoch, and its
/// marker has a higher epoch. Its state records are buffered until the marker commits or aborts them. A partition without transactions pays
/// one comparison per batch.
/// </summary>
public sealed class TransactionPart : IStatePart
{
    /// <summary>The number of aborted transactions below the log start that triggers their removal.</summary>
    private const int AbortedPruneThreshold = 1000;

    /// <summary>
    /// Maximum message ranges per open transaction, 16 bytes each. Aborted messages beyond them count as lag until a group reads past them.
    /// </summary>
    private const int MaxRanges = 8192;

    private readonly Lock gate = new(); // Orders changes of the open transactions with IsOpen on other threads.
    private readonly SortedDictionary<ProducerId, OpenTransaction> open = [];
    private readonly SortedSet<Offset> firsts = [];
    private readonly List<EnlistedRecord> committed = []; // committed by the marker being applied; not part of the state
    private IReadOnlyList<OffsetRange> withdrawn = []; // aborted by the marker being applied
    private volatile ImmutableList<AbortedTransaction> aborted = [];
    private volatile StableOffsets stable = StableOffsets.All;
    private Offset firstOpen = Offset.None; // the lowest of firsts
    private Offset changedAt = Offset.Zero; // the offset at which firstOpen last changed
    private long openIds;

    internal TransactionPart() { }

    /// <summary>Identifies this part's snapshot section.</summary>
    public const short SectionNumber = 4;

    /// <summary>The open transactions, sorted by producer id.</summary>
    public IReadOnlyCollection<OpenTransaction> Open => open.Values;

    /// <summary>Thread-safe; may be slightly stale.</summary>
    public int OpenCount => open.Count;

    /// <summary>
    /// The aborted transactions, sorted by marker offset. Thread-safe, and complete up to any previously read high watermark.
    /// </summary>
    public ImmutableList<AbortedTransaction> Aborted => aborted;

    /// <summary>An estimate of the memory of the aborted transactions, and of the message ids in open ones.</summary>
    public long SizeBytes => (aborted.Count * 72L) + (openIds * 100);

    /// <summary>The last stable offsets. Thread-safe.</summary>
    public StableOffsets Stable => stable;

    /// <summary>No committed transaction has a message at or after this offset, unless an earlier transaction is still open.</summary>
    public Offset EndOfCommitted => changedAt;

    short IStatePart.Section => SectionNumber;

    short IStatePart.SectionVersion => TransactionSection.Version;

    short IStatePart.WrittenVersion =>
        open.Values.Any(static transaction => transaction.Messages.Count > 0)
            ? TransactionSection.Version
            : TransactionSection.WithoutMessages;

    bool IStatePart.IsUnused => changedAt == Offset.Zero && open.Count == 0 && aborted.IsEmpty;

    public bool TryGet(ProducerId producer, out OpenTransaction transaction) => open.TryGetValue(producer, out transaction);

    /// <summary>Thread-safe.</summary>
    public bool IsOpen(ProducerId producer, short epoch)
    {
        lock (gate)
        {
            return open.TryGetValue(producer, out OpenTransaction known) && known.Epoch == epoch;
        }
    }

    /// <summary>Returns the open transactions that affect a group's cursor.</summary>
    public IEnumerable<OpenTransaction> Of(GroupId group) =>
        open.Values.Where(transaction => transaction.Records.Any(record => CursorPart.Concerns(record, group)));

    /// <summary>
    /// The first delayed message that an open transaction cancels or moves, or null. It must not be delivered until that transaction ends.
    /// </summary>
    public PendingKey? FirstHeld =>
        open.Count == 0 ? null : open.Values.SelectMany(static transaction => transaction.Records).Select(SchedulePart.ChangedBy).Min();

    /// <summary>Discards last-stable-offset history below the high watermark, which is no longer queried.</summary>
    public void Committed(Offset highWatermark)
    {
        if (!ReferenceEquals(stable, StableOffsets.All))
        {
            stable = stable.Since(highWatermark);
        }
    }

    /// <summary>
    /// Returns the record that the leader must append to drop aborted transactions below the log start, or null while there are few. The
    /// caller owns the buffer.
    /// </summary>
    public SharedBuffer? ForgetDue(UnixMillis now, Offset logStart)
    {
        if (aborted.Count < AbortedPruneThreshold || CountBelow(logStart) < AbortedPruneThreshold)
        {
            return null;
        }

        Span<byte> value = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(value, logStart.Value);
        return StateRecord.Write(StateRecordTypes.AbortedForgotten, now, value);
    }

    /// <summary>A deliberate bug.</summary>
    public void ForgetAborted() => aborted = [];

    /// <summary>Returns true, with the rejection, if a batch conflicts with its producer's open transaction (T6, T7).</summary>
    internal bool Rejects(in RecordBatchHeader header, [NotNullWhen(true)] out ProducerDecision? rejection)
    {
        rejection = null;
        bool isMarker = header.IsControl && header.IsTransactional;
        if (
            open.Count == 0
            || isMarker
            || header.ProducerId.IsNone
            || !open.TryGetValue(header.ProducerId, out OpenTransaction transaction)
        )
        {
            return false;
        }

        rejection =
            !header.IsTransactional && !header.IsControl
                ? ProducerDecision.Refuse(
                    ErrorCode.InvalidArgument,
                    $"producer {header.ProducerId} has an open transaction in this partition; end it before a non-transactional write"
                )
            : header.ProducerEpoch > transaction.Epoch
                ? ProducerDecision.Refuse(
                    ErrorCode.ConcurrentTransactions,
                    $"the transaction of producer {header.ProducerId} at epoch {transaction.Epoch} has not ended in this partition yet"
                )
            : null;
        return rejection is not null;
    }

    bool IStatePart.Takes(short recordType) =>
        recordType
            is ControlRecordKey.AbortMarker
                or ControlRecordKey.CommitMarker
                or StateRecordTypes.Enlisted
                or StateRecordTypes.AbortedForgotten
                or StateRecordTypes.AbortedRestored;

    void IStatePart.Apply(in RecordBatchHeader header, ReadOnlySpan<byte> batch)
    {
        if (!header.IsTransactional || header.IsControl || header.ProducerId.IsNone || header.ProducerEpoch < 0)
        {
            return;
        }

        OpenTransaction known = Find(header.ProducerId, header.ProducerEpoch);
        if (known.First.IsNone)
        {
            firsts.Add(header.BaseOffset);
            known = known with { First = header.BaseOffset };
        }

        openIds -= known.Ids?.Count ?? 0;
        lock (gate)
        {
            open[header.ProducerId] = known = known with
            {
                Epoch = header.ProducerEpoch,
                Messages = Add(known.Messages, new OffsetRange(header.BaseOffset, header.NextOffset)),
                Ids = header.HasMessageIds ? AddIds(known.Ids, header, batch) : known.Ids,
            };
        }

        openIds += known.Ids?.Count ?? 0;
        Changed(header.BaseOffset.Next);
    }

    bool IStatePart.TryApply(in StateRecord record)
    {
        if (record.Type == StateRecordTypes.AbortedForgotten)
        {
            return TryForget(record.Value);
        }

        if (record.Type == StateRecordTypes.AbortedRestored)
        {
            return TryRestore(record);
        }

        if (record.Producer.IsNone || record.ProducerEpoch < 0)
        {
            return false;
        }

        return record.Type == StateRecordTypes.Enlisted ? TryEnlist(record) : TryEnd(record);
    }

    /// <summary>Returns and clears the records that the last marker committed.</summary>
    internal EnlistedRecord[] TakeCommitted()
    {
        EnlistedRecord[] taken = [.. committed];
        committed.Clear();
        return taken;
    }

    /// <summary>Returns and clears the message ranges that the last marker aborted.</summary>
    internal IReadOnlyList<OffsetRange> TakeWithdrawn()
    {
        IReadOnlyList<OffsetRange> taken = withdrawn;
        withdrawn = [];
        return taken;
    }

    /// <summary>Passes the last-stable-offset history to the part that a snapshot record substitutes for this one.</summary>
    internal void HandOverTo(TransactionPart next)
    {
        if (next.changedAt == changedAt)
        {
            next.stable = stable;
        }
    }

    Action<IBufferWriter<byte>> IStatePart.Freeze()
    {
        (Offset at, ImmutableList<AbortedTransaction> ended) = (changedAt, aborted);
        OpenTransaction[] frozen =
        [
            .. open.Values.Select(static transaction =>
                transaction with
                {
                    Records = [.. transaction.Records],
                    Messages = [.. transaction.Messages],
                    Ids = transaction.Ids?.ToDictionary(),
                }
            ),
        ];
        short version = ((IStatePart)this).WrittenVersion;
        return to => TransactionSection.Write(version, at, ended, frozen, to);
    }

    bool IStatePart.TryRead(short version, ReadOnlySpan<byte> section)
    {
        if (!TransactionSection.TryRead(version, section, out changedAt, out ImmutableList<AbortedTransaction>? ended, open))
        {
            return false;
        }

        aborted = ended;
        openIds = open.Values.Sum(static transaction => transaction.Ids?.Count ?? 0);
        firsts.UnionWith(
            open.Values.Where(static transaction => !transaction.First.IsNone).Select(static transaction => transaction.First)
        );
        firstOpen = firsts.Count == 0 ? Offset.None : firsts.Min;
        stable = StableOffsets.StartingAt(changedAt, firstOpen);
        return true;
    }

    private OpenTransaction Find(ProducerId producer, short epoch) =>
        open.TryGetValue(producer, out OpenTransaction known) ? known : new OpenTransaction(producer, epoch, Offset.None, []);

    private bool TryEnlist(in StateRecord record)
    {
        if (record.Value.Length < sizeof(short))
        {
            return false;
        }

        OpenTransaction known = Find(record.Producer, record.ProducerEpoch);
        EnlistedRecord enlisted = new(
            record.Offset,
            BinaryPrimitives.ReadInt16BigEndian(record.Value),
            record.Time,
            record.Value[sizeof(short)..].ToArray()
        );
        lock (gate)
        {
            open[record.Producer] = known with { Epoch = record.ProducerEpoch, Records = Add(known.Records, enlisted) };
        }

        return true;
    }

    private static Dictionary<IdHash, KnownMessage> AddIds(
        IReadOnlyDictionary<IdHash, KnownMessage>? known,
        in RecordBatchHeader header,
        ReadOnlySpan<byte> batch
    )
    {
        Dictionary<IdHash, KnownMessage> ids = known as Dictionary<IdHash, KnownMessage> ?? [];
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        foreach ((Offset offset, IdHash id) in reader.Ids())
        {
            ids.TryAdd(id, new KnownMessage(offset, header.MaxTimestamp));
        }

        return ids;
    }

    private static List<EnlistedRecord> Add(IReadOnlyList<EnlistedRecord> records, in EnlistedRecord one)
    {
        List<EnlistedRecord> all = records as List<EnlistedRecord> ?? [.. records];
        all.Add(one);
        return all;
    }

    private static List<OffsetRange> Add(IReadOnlyList<OffsetRange> messages, in OffsetRange one)
    {
        List<OffsetRange> all = messages as List<OffsetRange> ?? [.. messages];
        if (all.Count > 0 && all[^1].End == one.First)
        {
            all[^1] = all[^1] with { End = one.End };
        }
        else if (all.Count < MaxRanges)
        {
            all.Add(one);
        }

        return all;
    }

    private bool TryForget(ReadOnlySpan<byte> value)
    {
        FieldReader from = new(value);
        Offset below = new(from.ReadNumber());
        if (!from.IsBroken)
        {
            aborted = aborted.RemoveRange(0, CountBelow(below));
        }

        return !from.IsBroken;
    }

    /// <summary>Adds the listed transactions that precede the known ones.</summary>
    private bool TryRestore(in StateRecord record)
    {
        if (
            !TransactionSection.TryRead(
                TransactionSection.WithoutMessages,
                record.Value,
                out _,
                out ImmutableList<AbortedTransaction>? listed,
                []
            )
        )
        {
            return false;
        }

        Offset known = aborted.IsEmpty ? record.Offset : aborted[0].Marker;
        aborted = aborted.InsertRange(0, listed.TakeWhile(one => one.Marker < known));
        return true;
    }

    private int CountBelow(Offset offset)
    {
        int count = aborted.FindIndex(one => one.Marker >= offset);
        return count < 0 ? aborted.Count : count;
    }

    /// <summary>
    /// Applies a marker. If the transaction never wrote here, the marker only raises the producer's epoch, which <c>ProducerPart</c>
    /// handles.
    /// </summary>
    private bool TryEnd(in StateRecord record)
    {
        if (!open.TryGetValue(record.Producer, out OpenTransaction transaction) || transaction.Epoch >= record.ProducerEpoch)
        {
            return true; // a marker ends only a transaction with a lower epoch
        }

        lock (gate)
        {
            open.Remove(record.Producer);
        }

        openIds -= transaction.Ids?.Count ?? 0;
        firsts.Remove(transaction.First);
        Changed(record.Offset.Next);
        if (record.Type == ControlRecordKey.CommitMarker)
        {
            committed.AddRange(transaction.Records);
        }
        else if (!transaction.First.IsNone)
        {
            withdrawn = transaction.Messages;
            aborted = aborted.Add(
                new AbortedTransaction(record.Producer, transaction.First, record.Offset, firstOpen.IsNone ? record.Offset.Next : firstOpen)
            );
        }

        return true;
    }

    /// <summary>Updates the last stable offset for high watermarks from this offset on.</summary>
    private void Changed(Offset from)
    {
        Offset first = firsts.Count == 0 ? Offset.None : firsts.Min;
        if (first != firstOpen)
        {
            (firstOpen, changedAt) = (first, from);
            stable = stable.Then(from, first);
        }
    }
}
