using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Partitions.Parts;
using GoQueue.Partitions.Pending;

namespace GoQueue.Partitions.MessageIds;

/// <summary>
/// The ids of messages within the topic's window (U1 to U4). Ids are in the records of batches that say so, and come in buckets of time: a state record with the leader's clock begins each of them, and
/// says which ones are over. Without such a record nothing is remembered, so topics without ids pay nothing.
/// </summary>
/// <remarks>
/// As the producers, ids run ahead of the log at a leader: each batch is judged by those before it in its group. <see cref="Add"/> takes an id when it is judged, <see cref="ApplyAhead"/> ends the
/// batch, <see cref="RollBack"/> takes all since the last <see cref="Mark"/> back.
/// </remarks>
public sealed partial class MessageIdPart : PendingSeals, IStatePart
{
    /// <summary>Of the section, and of the files.</summary>
    public const short SectionNumber = 5;

    /// <summary>
    /// So many ids in memory are sealed: part of the format, because every replica seals the same ones. With those of the batch that reaches it they are nearly always less than 2^16, which is what the arrays are
    /// made for that they are sorted in.
    /// </summary>
    public const int MaxInMemory = 60_000;

    private readonly List<IdBucket> buckets = [];
    private IdTable newest = new();
    private int appended; // of the newest: in the log. The others run ahead of it
    private Offset aheadTo = Offset.Zero; // batches before that are in the table
    private Offset markedAheadTo = Offset.Zero;
    private int number; // of the newest bucket; 0 before the first

    internal MessageIdPart()
        : base(IdKeys.IsGone)
    {
    }

    /// <summary>Ids are remembered for so long, in ms; 0 for not at all.</summary>
    public long WindowMillis { get; private set; }

    /// <summary>Compaction has to keep what the log holds from here on: a replica that is built from it learns the ids there. None when there are none. Any thread.</summary>
    public Offset FirstNeeded { get; private set; } = Offset.None;

    /// <summary>A snapshot would be much smaller after the next seal.</summary>
    public bool HoldsMany => appended > MaxInMemory / 10;

    /// <summary>Of all batches that are applied while it is set; else each is read for its ids.</summary>
    public HashedIds? Hashed { get; set; }

    public override bool IsSearched => true;

    short IStatePart.Section => SectionNumber;

    short IStatePart.SectionVersion => IdSection.Version;

    bool IStatePart.IsUnused => number == 0;

    bool IStatePart.IsKeptByCompaction => true;

    PendingSeals? IStatePart.Pending => this;

    bool IStatePart.Takes(short recordType) => recordType == StateRecordTypes.IdMark;

    /// <summary>A transaction happens once as a whole, and what it did may still be taken back: its messages are neither judged nor remembered. Delayed ones are, by their state records.</summary>
    public static bool IsJudged(in RecordBatchHeader header) => !header.IsTransactional && (!header.IsControl || header.HasMessageIds);

    internal void Mark()
    {
        Invariant.Check(appended == newest.Count, "no message id runs ahead of the log between two groups", appended, newest.Count);
        markedAheadTo = aheadTo;
    }

    internal void RollBack()
    {
        newest.CutTo(appended);
        aheadTo = markedAheadTo;
    }

    /// <summary>Of a batch that was judged, and is about to be appended.</summary>
    internal void ApplyAhead(in RecordBatchHeader stamped)
    {
        if (newest.Count > appended && newest.Entries[^1].Offset >= stamped.BaseOffset)
        {
            newest.Date(stamped.BaseOffset, stamped.MaxTimestamp);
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
            SealNewest();
        }
    }

    /// <summary>A bucket begins, and those before the first one that is kept are over; without a window all are.</summary>
    bool IStatePart.TryApply(in StateRecord record)
    {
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
        buckets.RemoveAll(bucket => bucket.Number < firstKept || window == 0);
        if (window > 0)
        {
            buckets.Add(new IdBucket(begun, record.Offset, new UnixMillis(record.Time.Value + WidthOf(window))));
        }

        FirstNeeded = buckets.Count == 0 ? Offset.None : buckets[0].Start;
        LeaveBehind(IdKeys.StartOf(window == 0 ? begun : firstKept));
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
        (int last, long window, IdBucket[] frozen, Action<IBufferWriter<byte>> seals, IdTable table) = (number, WindowMillis, [.. buckets], FreezeSeals(), newest);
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

    /// <summary>The table goes as it is: whoever writes the file sorts it, beside the turn. What runs ahead of the log stays.</summary>
    private void SealNewest()
    {
        IdTable full = newest;
        newest = IdTable.Rent();
        foreach (ref readonly IdTable.Entry ahead in full.Entries[appended..])
        {
            newest.Add(ahead.Key, ahead.Offset, ahead.Timestamp);
        }

        full.CutTo(appended);
        appended = 0;
        Seal(new SealedIds(full), IdKeys.EndOf(IdKeys.BucketOf(full.Entries[^1].Key)));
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
