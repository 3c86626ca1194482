using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Partitions.Parts;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Partitions.Cursors;

/// <summary>
/// Holds each consumer group's cursor: the committed offset, and the settled and failed ranges above it. Leases exist only in the leader's
/// memory; losing one causes a redelivery.
/// </summary>
public sealed class CursorPart : IStatePart
{
    private readonly Dictionary<GroupId, GroupCursor> cursors = [];
    private readonly HiddenOffsets hidden = new();

    internal CursorPart() { }

    /// <summary>The number of groups with a cursor.</summary>
    public int Count => cursors.Count;

    short IStatePart.Section => 2;

    short IStatePart.SectionVersion => CursorSection.Version;

    /// <summary>All groups and their cursors. Use only on the partition loop.</summary>
    public IReadOnlyCollection<KeyValuePair<GroupId, GroupCursor>> All => cursors;

    public bool TryGet(GroupId group, [MaybeNullWhen(false)] out GroupCursor cursor) => cursors.TryGetValue(group, out cursor);

    /// <summary>
    /// Counts the messages in <c>[from, to)</c>, excluding state records and aborted transactions (RC5). Compacted offsets are included.
    /// </summary>
    public long CountMessages(Offset from, Offset to) => hidden.CountMessages(new OffsetRange(from, to));

    /// <summary>Returns the offset after the last message before <paramref name="end"/>, skipping trailing state records.</summary>
    public Offset EndOfMessages(Offset end) => hidden.BeginBefore(end);

    /// <summary>Messages before <paramref name="end"/> that the group has not settled.</summary>
    /// <param name="logStart">Messages below this offset are deleted and not counted.</param>
    public long CountUnsettled(GroupCursor cursor, Offset logStart, Offset end)
    {
        long unsettled = CountMessages(cursor.Start, end) - cursor.MessagesAhead;
        for (int last = cursor.Ahead.Count - 1; last >= 0 && cursor.Ahead[last] is var range && range.End > end; last--)
        {
            unsettled += CountMessages(Offset.Max(range.First, end), range.End); // subtracted as settled, but beyond the end
        }

        if (logStart > cursor.Start)
        {
            unsettled -= CountMessages(cursor.Start, Offset.Min(logStart, end));
            foreach (OffsetRange range in cursor.Ahead)
            {
                if (range.First >= logStart)
                {
                    break;
                }

                // both deleted and settled; do not subtract twice
                unsettled += CountMessages(range.First, Offset.Min(Offset.Min(range.End, logStart), end));
            }
        }

        return Math.Max(0, unsettled);
    }

    /// <summary>Hides the messages of a transaction that was just aborted.</summary>
    internal void Hide(IReadOnlyList<OffsetRange> messages)
    {
        hidden.Insert(messages);

        // Messages of an open transaction are never delivered, but recount in case the log settles some anyway.
        foreach (
            (GroupId group, GroupCursor cursor) in cursors
                .Where(one => !one.Value.Ahead.IsEmpty && one.Value.Ahead.Max.End > messages[0].First)
                .ToArray()
        )
        {
            cursors[group] = cursor with { MessagesAhead = cursor.Ahead.Sum(hidden.CountMessages) };
        }
    }

    /// <summary>Returns whether a transactional record refers to the group.</summary>
    internal static bool Concerns(in EnlistedRecord record, GroupId group)
    {
        FieldReader from = new(record.Value.Span);
        return record.Type is >= StateRecordTypes.CursorOpened and <= StateRecordTypes.CursorClosed
            && new GroupId(from.ReadGuid()) == group;
    }

    bool IStatePart.Takes(short recordType) =>
        recordType is (>= StateRecordTypes.CursorOpened and <= StateRecordTypes.CursorClosed) or StateRecordTypes.CursorRestored;

    void IStatePart.Apply(in RecordBatchHeader header, ReadOnlySpan<byte> batch)
    {
        if (header.IsControl && hidden.Add(header.BaseOffset, header.NextOffset) && hidden.MayBeCoarser)
        {
            hidden.Coarsen(cursors.Count == 0 ? header.BaseOffset : cursors.Values.Min(static cursor => cursor.Start));
        }
    }

    bool IStatePart.TryApply(in StateRecord record)
    {
        FieldReader from = new(record.Value);
        GroupId group = new(from.ReadGuid());
        cursors.TryGetValue(group, out GroupCursor? known);
        GroupCursor? changed = record.Type switch
        {
            StateRecordTypes.CursorOpened => Open(ref from, known),
            StateRecordTypes.CursorRestored => SavedCursor.Read(ref from, hidden),
            StateRecordTypes.CursorCommitted => Commit(ref from, known),
            StateRecordTypes.MessagesSettled => Settle(ref from, known),
            StateRecordTypes.MessagesFailed => Fail(ref from, known, record.Time),
            _ => null,
        };
        if (from.IsBroken)
        {
            return false;
        }

        if (changed is not null)
        {
            cursors[group] = changed;
        }
        else
        {
            cursors.Remove(group); // closed, or settled after it was closed
        }

        return true;
    }

    Action<IBufferWriter<byte>> IStatePart.Freeze()
    {
        HiddenOffsets.Stretch[] stretches = [.. hidden.Stretches];
        KeyValuePair<GroupId, GroupCursor>[] frozen = [.. cursors];
        return to => CursorSection.Write(stretches, frozen, to);
    }

    bool IStatePart.TryRead(short version, ReadOnlySpan<byte> section) => CursorSection.TryRead(section, hidden, cursors);

    private static GroupCursor Open(ref FieldReader from, GroupCursor? known)
    {
        Offset start = new(from.ReadNumber());
        int epoch = ReadEpoch(ref from);
        return known is null ? new GroupCursor(start, epoch) : known with { Epoch = Math.Max(epoch, known.Epoch) };
    }

    private GroupCursor Commit(ref FieldReader from, GroupCursor? known)
    {
        Offset next = new(from.ReadNumber());
        int epoch = Math.Max(ReadEpoch(ref from), known?.Epoch ?? 0);
        bool isReset = from.ReadBoolean();
        return known is null || isReset ? new GroupCursor(next, epoch) : known.Commit(next, hidden) with { Epoch = epoch };
    }

    private GroupCursor? Settle(ref FieldReader from, GroupCursor? cursor)
    {
        for (int left = from.ReadCount(2 * sizeof(long), int.MaxValue); left > 0; left--)
        {
            Offset first = new(from.ReadNumber());
            Offset end = new(from.ReadNumber());
            if (end <= first)
            {
                from.Break();
                return null;
            }

            cursor = cursor?.Settle(first, end, hidden);
        }

        return cursor;
    }

    private static GroupCursor? Fail(ref FieldReader from, GroupCursor? cursor, UnixMillis now)
    {
        UnixMillis retryAt = new(from.ReadInt64());
        int rest = (int)Math.Clamp(retryAt.Value - now.Value, 0, int.MaxValue);
        for (int left = from.ReadCount((2 * sizeof(long)) + sizeof(int), int.MaxValue); left > 0; left--)
        {
            FailedMessages run = new(new Offset(from.ReadNumber()), new Offset(from.ReadNumber()), from.ReadInt32(), retryAt, rest);
            if (run.End <= run.First || run.Failures < 1)
            {
                from.Break();
                return null;
            }

            cursor = cursor?.Fail(run);
        }

        return cursor;
    }

    private static int ReadEpoch(ref FieldReader from)
    {
        int epoch = from.ReadInt32();
        if (epoch < 0)
        {
            from.Break();
        }

        return epoch;
    }
}
