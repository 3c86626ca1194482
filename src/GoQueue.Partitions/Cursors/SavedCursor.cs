using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Partitions.Cursors;

/// <summary>One group's cursor in a backup: the version and the bytes of a snapshot section that holds only this cursor.</summary>
public static class SavedCursor
{
    /// <summary>Omits the leases, and the assignment epoch, which would fence the members of the restored group.</summary>
    public static void Write(GroupCursor cursor, IBufferWriter<byte> to)
    {
        GroupCursor saved = cursor with
        {
            Epoch = 0,
            Leases = DurableLeaseSet.Empty,
            Outcomes = cursor.Outcomes.WithoutCopies(),
            Generations = [.. cursor.Generations.Select(static one => one with { IsRestored = true })],
        };
        to.WriteInt16(CursorSection.VersionOf([saved]));
        CursorSection.Write([], [new(default, saved)], to);
    }

    public static bool IsValid(ReadOnlySpan<byte> saved)
    {
        FieldReader from = new(saved);
        return Read(ref from, new HiddenOffsets()) is not null;
    }

    /// <summary>Reads all remaining bytes. Breaks the reader and returns null if they are malformed.</summary>
    internal static GroupCursor? Read(ref FieldReader from, HiddenOffsets hidden)
    {
        Dictionary<GroupId, GroupCursor> cursors = [];
        short version = from.ReadInt16();
        if (
            version is >= 1 and <= CursorSection.Version
            && CursorSection.TryRead(version, from.ReadRest(), new HiddenOffsets(), cursors)
            && cursors.TryGetValue(default, out GroupCursor? cursor)
        )
        {
            return cursor with { MessagesAhead = cursor.Ahead.Sum(hidden.CountMessages) };
        }

        from.Break();
        return null;
    }
}
