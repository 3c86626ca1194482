using System.Buffers;
using GoQueue.Broker.Delivery.Lanes;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>A partition's backlog per priority, by group. The group id is zero if no group reads the partition.</summary>
internal sealed record LanesReply(IReadOnlyList<(GroupId Group, LaneStats[] Lanes)> Groups)
{
    private const int StatsSize = 8 + 4 + 4;

    public static PartitionOperation Query => new(OperationKind.DescribeLanes, default) { IsIdempotent = true };

    public OperationReply ToReply()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt32(Groups.Count);
        foreach ((GroupId group, LaneStats[] lanes) in Groups)
        {
            to.WriteGuid(group.Value);
            foreach (LaneStats stats in lanes)
            {
                to.WriteInt64(stats.Ready);
                to.WriteInt32(stats.InFlight);
                to.WriteInt32((int)Math.Min(int.MaxValue, stats.DeliveredPerSecond * 100));
            }
        }

        return new OperationReply(default, to.WrittenMemory, []);
    }

    /// <summary>Parses the response. Returns null if the format is unrecognized, for example from another version.</summary>
    public static LanesReply? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        (GroupId, LaneStats[])[] groups = new (GroupId, LaneStats[])[from.ReadCount(16 + (5 * StatsSize), int.MaxValue)];
        for (int i = 0; i < groups.Length; i++)
        {
            GroupId group = new(from.ReadGuid());
            LaneStats[] lanes = new LaneStats[LaneShares.Order.Length];
            for (int lane = 0; lane < lanes.Length; lane++)
            {
                lanes[lane] = new LaneStats(LaneShares.Order[lane], from.ReadInt64(), from.ReadInt32(), from.ReadInt32() / 100.0);
            }

            groups[i] = (group, lanes);
        }

        return from.IsAtEnd ? new LanesReply(groups) : null;
    }
}
