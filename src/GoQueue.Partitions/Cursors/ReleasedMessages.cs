using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Partitions.Parts;

namespace GoQueue.Partitions.Cursors;

/// <summary>
/// The offsets whose messages no group needs, and which each replica may remove from its log (ADR 0101). They are settled in every cursor.
/// The set only grows, and has at most one range per pending message. Immutable.
/// </summary>
/// <param name="Offsets">They include all offsets below the log start of the last release.</param>
/// <param name="At">The offset of the last release record.</param>
public sealed record ReleasedMessages(OffsetSet Offsets, Offset At)
{
    private const int RangesPerRecord = 10_000;

    public static ReleasedMessages None { get; } = new(new OffsetSet(), Offset.None);

    public Offset End => Offsets.End;

    /// <summary>Builds the records that release offsets, one batch each. Requires format level 6. The caller owns the buffers.</summary>
    /// <param name="groups">Each replica keeps the messages that the cursors of these groups have not settled.</param>
    public static IEnumerable<SharedBuffer> Records(Offset logStart, IReadOnlyList<GroupId> groups, OffsetSet offsets, UnixMillis now) =>
        offsets
            .Ranges.Chunk(RangesPerRecord)
            .Select(ranges =>
            {
                ArrayBufferWriter<byte> value = new();
                value.WriteInt64(logStart.Value);
                value.WriteInt32(groups.Count);
                foreach (GroupId group in groups)
                {
                    value.WriteGuid(group.Value);
                }

                OffsetSet.Of(ranges).Write(value);
                return StateRecord.Write(StateRecordTypes.MessagesReleased, now, value.WrittenSpan);
            });

    public bool Contains(Offset offset) => Offsets.Contains(offset, out _);

    /// <summary>Returns the result of a release record, or null if the record is malformed.</summary>
    internal ReleasedMessages? With(in StateRecord record, CursorPart cursors, out Offset logStart)
    {
        FieldReader from = new(record.Value);
        logStart = new(from.ReadNumber());
        GroupId[] groups = new GroupId[from.ReadCount(16, int.MaxValue)];
        for (int i = 0; i < groups.Length; i++)
        {
            groups[i] = new GroupId(from.ReadGuid());
        }

        OffsetSet asked = OffsetSet.Read(ref from);
        if (!from.IsAtEnd || Offset.Max(logStart, asked.End) > record.Offset)
        {
            return null;
        }

        OffsetRange retained = new(logStart, asked.End);
        OffsetSet pending = OffsetSet.Of(
            groups.SelectMany(group => cursors.TryGet(group, out GroupCursor? cursor) ? cursors.FindUnsettled(cursor, retained) : [])
        );
        return new(OffsetSet.Of([new(Offset.Zero, logStart), .. Offsets.Ranges, .. asked.Except(pending).Ranges]), record.Offset);
    }
}
