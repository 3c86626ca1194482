using GoQueue.Core;
using GoQueue.Metadata.Offsets;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Cursors;

internal static class EffectiveCursors
{
    /// <summary>Returns the cursors of a partition's groups, with stored offsets in place of the cursors that they override.</summary>
    /// <param name="end">A stored offset beyond this offset is lowered to it.</param>
    public static IEnumerable<KeyValuePair<GroupId, GroupCursor>> CursorsIn(
        this OffsetRegistry offsets,
        TopicPartition partition,
        PartitionState state,
        Offset end
    ) =>
        state
            .Cursors.All.Where(cursor => offsets.Find(cursor.Key, partition) is null)
            .Concat(
                offsets
                    .In(partition)
                    .Where(static stored => !stored.Offset.IsNone)
                    .Select(stored => KeyValuePair.Create(stored.Group, new GroupCursor(Offset.Min(stored.Offset, end), 0)))
            );

    /// <summary>Returns one group's cursor or stored offset. A group that has neither has settled nothing.</summary>
    public static GroupCursor CursorOf(this OffsetRegistry offsets, GroupId group, TopicPartition partition, PartitionState state) =>
        offsets.Find(group, partition) is { } stored ? GroupCursor.At(Offset.Max(stored.Offset, Offset.Zero))
        : state.Cursors.TryGet(group, out GroupCursor? cursor) ? cursor
        : GroupCursor.At(Offset.Zero);
}
