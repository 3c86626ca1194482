using GoQueue.Core;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Cursors;

/// <summary>
/// The one definition of a group's backlog in a partition: the retained messages that the group has not settled. Retention and purges use
/// it as it is. Consumer lag and the loss count subtract the messages that the group would not receive, which only a scan of the log can
/// find; the leader settles those when they hold back retention. Use it only on the partition loop.
/// </summary>
internal readonly struct GroupBacklog(PartitionState state, GroupCursor cursor)
{
    private static readonly GroupCursor Unread = GroupCursor.At(Offset.Zero);

    /// <summary>Returns the backlog of a reader that has settled nothing.</summary>
    public static GroupBacklog OfAll(PartitionState state) => new(state, Unread);

    /// <summary>Counts the unsettled messages in <c>[from, end)</c>.</summary>
    public long Count(Offset from, Offset end) =>
        ReferenceEquals(cursor, Unread) ? state.Cursors.CountMessages(from, end) : state.Cursors.CountUnsettled(cursor, from, end);

    /// <summary>Like <see cref="Count"/>, but 0 only if everything is settled. A count within merged ranges is an estimate, and can be too low.</summary>
    public long CountAtLeastOne(Offset from, Offset end) => Math.Max(Count(from, end), First(from, end) < end ? 1 : 0);

    /// <summary>Returns the first offset in <c>[from, end)</c> that may hold an unsettled message, or <paramref name="end"/>.</summary>
    public Offset First(Offset from, Offset end) => state.Cursors.FirstUnsettled(cursor, from, end);
}
