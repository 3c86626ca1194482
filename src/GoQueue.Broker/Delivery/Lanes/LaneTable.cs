using GoQueue.Broker.Cursors;
using GoQueue.Broker.Delivery.Backlogs;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Metadata.Offsets;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Lanes;

/// <summary>Reports a partition's backlog per priority , for groups with an offset there.</summary>
internal static class LaneTable
{
    /// <summary>Settled ranges counted per turn. Bounded because counting blocks publishes.</summary>
    private const int RangesInTurn = 1000;

    /// <summary>The rank of a partition without urgent messages. Critical messages give it 0, and high-priority messages 1.</summary>
    public const int UsualRank = 2;

    /// <param name="deliveryOf">Returns the group's active delivery, if any.</param>
    public static async ValueTask<OperationReply> DescribeAsync(
        ILeaderPartition partition,
        OffsetRegistry offsets,
        Func<GroupId, BacklogScan?> scanOf,
        Func<GroupId, GroupDelivery?> deliveryOf
    )
    {
        Offset start = partition.LogStart;
        Offset end = partition.StableEnd;
        Result<(GroupId Group, GroupCursor Cursor, long[] Unsettled)[]> seen = await partition.InspectAsync(state =>
            offsets
                .CursorsIn(partition.Partition, state, end)
                .Select(one => (one.Key, one.Value, Count(state, new OffsetRange(Offset.Max(start, one.Value.Start), end))))
                .ToArray()
        );
        if (!seen.TryGet(out (GroupId Group, GroupCursor Cursor, long[] Unsettled)[]? groups, out Error failed))
        {
            return OperationReply.Refused(failed);
        }

        List<(GroupId, LaneStats[])> stats = [];
        foreach ((GroupId group, GroupCursor cursor, long[] unsettled) in groups)
        {
            foreach (OffsetRange[] some in cursor.Settled.Where(range => range.End > start && range.First < end).Chunk(RangesInTurn))
            {
                Result<long[][]> settled = await partition.InspectAsync(state =>
                    some.Select(range => Count(state, new OffsetRange(Offset.Max(start, range.First), Offset.Min(end, range.End))))
                        .ToArray()
                );
                if (!settled.IsOk)
                {
                    return OperationReply.Refused(settled.Error);
                }

                foreach (long[] done in settled.Value)
                {
                    Array.ForEach(LaneShares.Order, lane => unsettled[(int)lane] -= done[(int)lane]);
                }
            }

            await ApplyFilterAsync(scanOf(group), cursor, new OffsetRange(Offset.Max(start, cursor.Start), end), unsettled);
            GroupDelivery? delivery = deliveryOf(group);
            stats.Add(
                (
                    group,
                    Array.ConvertAll(LaneShares.Order, lane =>
                        delivery?.StatsOf(lane, unsettled[(int)lane]) ?? new LaneStats(lane, Math.Max(0, unsettled[(int)lane]), 0, 0)
                    )
                )
            );
        }

        if (stats.Count == 0)
        {
            Result<long[]> all = await partition.InspectAsync(state => Count(state, new OffsetRange(start, end)));
            if (!all.TryGet(out long[]? messages, out failed))
            {
                return OperationReply.Refused(failed);
            }

            stats.Add((default, Array.ConvertAll(LaneShares.Order, lane => new LaneStats(lane, messages[(int)lane], 0, 0))));
        }

        return new LanesReply(stats).ToReply();
    }

    /// <summary>Reduces the counts to the matching messages. Messages beyond the scan count as matching.</summary>
    private static async ValueTask ApplyFilterAsync(BacklogScan? scan, GroupCursor cursor, OffsetRange backlog, long[] unsettled)
    {
        if (scan is not null)
        {
            (long[] matching, _, Offset scanned) = await scan.CountAsync(cursor, backlog, []);
            for (int lane = 0; lane < unsettled.Length; lane++)
            {
                unsettled[lane] = Math.Min(unsettled[lane], matching[lane] + Math.Max(0, backlog.End - scanned));
            }
        }
    }

    /// <summary>Counts the messages in the range, indexed by lane.</summary>
    private static long[] Count(PartitionState state, OffsetRange range)
    {
        long[] messages = new long[5];
        Array.ForEach(LaneShares.Order, lane =>
            messages[(int)lane] = state.Lanes.Count(lane, range.First, range.End, GroupBacklog.OfAll(state).Count)
        );
        return messages;
    }
}
