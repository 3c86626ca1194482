using System.Buffers;
using GoQueue.Broker.Delivery.Lanes;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>A partition's backlog per priority, by group. The group id is zero if no group reads the partition.</summary>
internal sealed record LanesReply(IReadOnlyList<(GroupId Group, LaneFigures[] Lanes)> Groups)
{
    private const int FiguresSize = 8 + 4 + 4;

    public static PartitionOperation Question => new(OperationKind.DescribeLanes, default) { IsRepeatable = true };

    public OperationReply ToReply()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt32(Groups.Count);
        foreach ((GroupId group, LaneFigures[] lanes) in Groups)
        {
            to.WriteGuid(group.Value);
            foreach (LaneFigures figures in lanes)
            {
                to.WriteInt64(figures.Ready);
                to.WriteInt32(figures.InFlight);
                to.WriteInt32((int)Math.Min(int.MaxValue, figures.DeliveredPerSecond * 100));
            }
        }

        return new OperationReply(default, to.WrittenMemory, []);
    }

    /// <summary>Parses the response. Returns null if the format is unrecognized, for example from another version.</summary>
    public static LanesReply? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        (GroupId, LaneFigures[])[] groups = new (GroupId, LaneFigures[])[from.ReadCount(16 + (5 * FiguresSize), int.MaxValue)];
        for (int i = 0; i < groups.Length; i++)
        {
            GroupId group = new(from.ReadGuid());
            LaneFigures[] lanes = new LaneFigures[LaneShares.Order.Length];
            for (int lane = 0; lane < lanes.Length; lane++)
            {
                lanes[lane] = new LaneFigures(LaneShares.Order[lane], from.ReadInt64(), from.ReadInt32(), from.ReadInt32() / 100.0);
            }

            groups[i] = (group, lanes);
        }

        return from.IsAtEnd ? new LanesReply(groups) : null;
    }
}
