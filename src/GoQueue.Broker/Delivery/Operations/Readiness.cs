using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>A leader's report of the priorities in which a partition may have deliverable messages. Safety never depends on it.</summary>
/// <param name="Sequence">Orders the reports of one leader, so that an old empty report cannot erase a later one.</param>
/// <param name="Lanes">One bit per lane number.</param>
/// <param name="IsThrottled">Whether the messages wait for a group-wide limit. The leader sends a hint when they no longer do.</param>
internal readonly record struct Readiness(LeaderEpoch Epoch, long Sequence, int Lanes, bool IsThrottled)
{
    public const int Size = 4 + 8 + 1;

    /// <summary>The lanes of a partition whose state only a lease request can determine.</summary>
    public const int Unknown = 1 << (int)PriorityLane.Normal;

    private const int AllLanes = 0x1F;
    private const int ThrottledBit = 0x80;

    public static int BitOf(PriorityLane lane) => 1 << (int)lane;

    public static Readiness Read(ref FieldReader from)
    {
        LeaderEpoch epoch = new(from.ReadInt32());
        long sequence = from.ReadNumber();
        int bits = from.ReadByte();
        if ((bits & ~(AllLanes | ThrottledBit)) != 0)
        {
            from.Break();
        }

        return new Readiness(epoch, sequence, bits & AllLanes, (bits & ThrottledBit) != 0);
    }

    public bool IsNewerThan(in Readiness other) => Epoch > other.Epoch || (Epoch == other.Epoch && Sequence > other.Sequence);

    /// <summary>Returns whether a node that has the other report may leave a poll waiting that this report could serve.</summary>
    public bool IsNewsTo(in Readiness known) => (Lanes & ~known.Lanes) != 0 || (known.IsThrottled && !IsThrottled);

    public void Write(IBufferWriter<byte> to)
    {
        to.WriteInt32(Epoch.Value);
        to.WriteInt64(Sequence);
        to.WriteByte((byte)(Lanes | (IsThrottled ? ThrottledBit : 0)));
    }
}
