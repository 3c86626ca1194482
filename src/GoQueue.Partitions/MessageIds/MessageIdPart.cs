using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Partitions.Parts;
using GoQueue.Partitions.Pending;

namespace GoQueue.Partitions.MessageIds;

/// <summary>
/// Tracks the message ids within the topic's deduplication window (U1 to U4). Ids come from flagged batches and are grouped into time
/// buckets. A state record with the leader's time, called a mark, starts each bucket and expires old ones. Nothing is tracked before the
/// first mark, so topics without ids pay nothing.
/// </summary>
/// <remarks>
/// Like producer state, ids are applied on the leader before the append, so that each batch is checked against earlier batches of its group
/// commit. <see cref="Add"/> records an id, <see cref="ApplyAhead"/> finishes the batch, and <see cref="RollBack"/> undoes everything since
/// the last <see cref="Mark"/>.
/// </remarks>
public sealed partial class MessageIdPart : PendingSeals, IStatePart
{
    /// <summary>Identifies this part's snapshot section and pending files.</summary>
    public const short SectionNumber = 5;

    /// <summary>
    /// The number of in-memory ids that triggers a seal. Part of the format, because all replicas must seal the same ids. Including the
    /// triggering batch, the count nearly always stays below 2^16, the size of the sort arrays.
    /// </summary>
    public const int MaxInMemory = 60_000;

    private readonly List<IdBucket> buckets = [];
    private IdTable newest = new();
    private int appended; // entries of newest that are in the log; the rest are not appended yet
    private Offset aheadTo = Offset.Zero; // batches before that are in the table
    private Offset markedAheadTo = Offset.Zero;
    private int number; // of the newest bucket; 0 before the first

    internal MessageIdPart()
        : base(IdKeys.IsGone) { }

    /// <summary>The deduplication window in ms; 0 if disabled.</summary>
    public long WindowMillis { get; private set; }

    /// <summary>
    /// The offset from which compaction must keep records, so that a rebuilt replica learns the live ids. None if there are none.
    /// Thread-safe.
    /// </summary>
    public Offset FirstNeeded { get; private set; } = Offset.None;

    /// <summary>A snapshot would be much smaller after the next seal.</summary>
    public bool HoldsMany => appended > MaxInMemory / 10;

    /// <summary>Precomputed ids for all batches applied while this is set. If null, each batch is decoded.</summary>
    public HashedIds? Hashed { get; set; }

    public override bool IsSearched => true;

    public override long UnsealedBytes => newest.SizeBytes;

    short IStatePart.Section => SectionNumber;

    short IStatePart.SectionVersion => IdSection.Version;

    bool IStatePart.IsUnused => number == 0;

    bool IStatePart.IsKeptByCompaction => true;

    PendingSeals? IStatePart.Pending => this;

    bool IStatePart.Takes(short recordType) => recordType is StateRecordTypes.IdMark or StateRecordTypes.IdsSealed;

    /// <summary>
    /// Returns whether the batch takes part in deduplication. Transactional batches do not, because a transaction applies once as a whole
    /// and may still abort. Delayed messages do, through their state records.
    /// </summary>
    public static bool IsDeduplicated(in RecordBatchHeader header) =>
        !header.IsTransactional && (!header.IsControl || header.HasMessageIds);

    internal void Mark()
    {
        Invariant.Check(appended == newest.Count, "no message id runs ahead of the log between two groups", appended, newest.Count);
        markedAheadTo = aheadTo;
    }

    internal void RollBack()
    {
        newest.TruncateTo(appended);
        aheadTo = markedAheadTo;
    }

    /// <summary>Finalizes the ids of a deduplicated batch that is about to be appended.</summary>
    internal void ApplyAhead(in RecordBatchHeader stamped)
    {
        if (newest.Count > appended && newest.Entries[^1].Offset >= stamped.BaseOffset)
        {
            newest.SetTimestamp(stamped.BaseOffset, stamped.MaxTimestamp);
            aheadTo = stamped.NextOffset;
        }
    }

    void IStatePart.Apply(in RecordBatchHeader header, ReadOnlySpan<byte> batch)
    {
        if (!HashedIds.AreIn(header) || WindowMillis == 0)
        {
            return;
        }

        if (header.BaseOffset >= aheadTo)
        {
            AddAll(header, batch);
        }

        while (appended < newest.Count && newest.Entries[appended].Offset < header.NextOffset)
        {
            appended++;
        }

        if (appended >= MaxInMemory)
        {
            SealNewest(IdTable.Rent());
        }
    }

    /// <summary>A mark starts a bucket and expires those before the first kept one, or all if the window is 0.</summary>
    bool IStatePart.TryApply(in StateRecord record)
    {
        if (record.Type == StateRecordTypes.IdsSealed)
        {
            SealNewest(new IdTable());
            return true;
        }

        FieldReader from = new(record.Value);
        int begun = from.ReadInt32();
        int firstKept = from.ReadInt32();
        long window = from.ReadNumber();
        if (from.IsBroken || begun < 1 || firstKept < 0 || firstKept > begun)
        {
            return false;
        }

        number = begun;
        WindowMillis = window;
        buckets.RemoveAll(bucket => bucket.Number < firstKept || bucket.Number >= begun || window == 0);
        if (window > 0)
        {
            buckets.Add(new IdBucket(begun, record.Offset, new UnixMillis(record.Time.Value + WidthOf(window))));
        }

        FirstNeeded = buckets.Count == 0 ? Offset.None : buckets[0].Start;
        AdvanceLimit(IdKeys.StartOf(window == 0 ? begun : firstKept));
        int gone = 0;
        while (gone < appended && IdKeys.IsGone(newest.Entries[gone].Key, Limit))
        {
            gone++;
        }

        newest.RemoveFirst(gone);
        appended -= gone;
        return true;
    }

    Action<IBufferWriter<byte>> IStatePart.Freeze()
    {
        (int last, long window, IdBucket[] frozen, Action<IBufferWriter<byte>> seals, IdTable table) = (
            number,
            WindowMillis,
            [.. buckets],
            FreezeSeals(),
            newest
        );
        ReadOnlyMemory<IdTable.Entry> ids = table.BeginReading(appended);
        return to =>
        {
            to.WriteInt32(last);
            to.WriteInt64(window);
            to.WriteInt32(frozen.Length);
            foreach (IdBucket bucket in frozen)
            {
                to.WriteInt32(bucket.Number);
                to.WriteInt64(bucket.Start.Value);
                to.WriteInt64(bucket.Until.Value);
            }

            seals(to);
            IdSection.Write(ids.Span, to);
            table.EndReading();
        };
    }

    bool IStatePart.TryRead(short version, ReadOnlySpan<byte> section)
    {
        FieldReader from = new(section);
        number = from.ReadInt32();
        WindowMillis = from.ReadNumber();
        for (int left = from.ReadCount(sizeof(int) + sizeof(long) + sizeof(long), int.MaxValue); left > 0; left--)
        {
            IdBucket bucket = new(from.ReadInt32(), new Offset(from.ReadNumber()), new UnixMillis(from.ReadInt64()));
            if (bucket.Number > number || (buckets.Count > 0 && bucket.Number <= buckets[^1].Number))
            {
                return false;
            }

            buckets.Add(bucket);
        }

        ReadSeals(ref from);
        if (!IdSection.TryRead(version, ref from, newest))
        {
            return false;
        }

        appended = newest.Count;
        FirstNeeded = buckets.Count == 0 ? Offset.None : buckets[0].Start;
        return from.IsAtEnd && (WindowMillis > 0 || buckets.Count == 0);
    }

    /// <summary>Seals the table unsorted; the file writer sorts it in the background. Ids not yet appended move to the new table.</summary>
    private void SealNewest(IdTable next)
    {
        IdTable full = newest;
        newest = next;
        foreach (ref readonly IdTable.Entry ahead in full.Entries[appended..])
        {
            newest.Add(ahead.Key, ahead.Offset, ahead.Timestamp);
        }

        full.TruncateTo(appended);
        appended = 0;
        if (full.Count > 0)
        {
            Seal(new SealedIds(full), IdKeys.EndOf(IdKeys.BucketOf(full.Entries[^1].Key)), full.SizeBytes);
        }
    }

    private void AddAll(in RecordBatchHeader header, ReadOnlySpan<byte> batch)
    {
        using HashedIds? own = Hashed is null ? new() : null;
        own?.Add(batch);
        foreach ((Offset offset, IdHash id) in (own ?? Hashed!).Of(header))
        {
            newest.Add(IdKeys.Of(number, id), offset, header.MaxTimestamp);
        }
    }
}
