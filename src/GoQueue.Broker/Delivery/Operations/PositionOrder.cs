using System.Buffers;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>Moves a group's position in a partition.</summary>
/// <param name="Epoch">Of the assignment of whoever commits; 0 where there is none.</param>
/// <param name="IsReset">May go back, and gives back what is leased; a commit only goes forward.</param>
internal readonly record struct PositionOrder(GroupId Group, int Epoch, Offset Next, bool IsReset)
{
    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new(32);
        to.WriteGuid(Group.Value);
        to.WriteInt32(Epoch);
        to.WriteInt64(Next.Value);
        to.WriteBoolean(IsReset);
        return new PartitionOperation(OperationKind.CommitPosition, to.WrittenMemory) { IsRepeatable = true };
    }

    public static PositionOrder? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        PositionOrder order = new(new GroupId(from.ReadGuid()), from.ReadInt32(), new Offset(from.ReadNumber()), from.ReadBoolean());
        return from.IsAtEnd && order.Epoch >= 0 ? order : null;
    }
}
