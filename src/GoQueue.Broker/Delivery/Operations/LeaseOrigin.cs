using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>The node that serves a poll, and its choices for one lease request.</summary>
/// <param name="Delivery">The id of the request and of its leases, by which the node releases or confirms them.</param>
/// <param name="Lane">The priority whose turn it is across partitions; null leaves the choice to the partition.</param>
/// <param name="MayFill">Whether other priorities may follow once that priority is exhausted.</param>
internal readonly record struct LeaseOrigin(NodeId Node, long Delivery, PriorityLane? Lane, bool MayFill)
{
    private const byte NoLane = 0xFF;

    public static LeaseOrigin Read(ref FieldReader from)
    {
        NodeId node = new(from.ReadName(short.MaxValue));
        long delivery = from.ReadInt64();
        byte lane = from.ReadByte();
        if (lane != NoLane && !Enum.IsDefined((PriorityLane)lane))
        {
            from.Break();
        }

        return new LeaseOrigin(node, delivery, lane == NoLane ? null : (PriorityLane)lane, from.ReadBoolean());
    }

    public void Write(IBufferWriter<byte> to)
    {
        to.WriteName(Node.Value);
        to.WriteInt64(Delivery);
        to.WriteByte(Lane is { } lane ? (byte)lane : NoLane);
        to.WriteBoolean(MayFill);
    }
}
