using System.Buffers;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Positions.Operations;

/// <summary>A request to commit or reset a group's offset in a partition.</summary>
/// <param name="Epoch">The committer's assignment epoch; 0 without an assignment.</param>
/// <param name="IsReset">A reset may move backward and revokes leases. A commit only moves forward.</param>
internal readonly record struct PositionOperation(GroupId Group, int Epoch, Offset Next, bool IsReset)
{
    /// <summary>Whether the leader commits for a purge, which also settles the retries. It is not encoded.</summary>
    public bool IsPurge { get; init; }

    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new(32);
        to.WriteGuid(Group.Value);
        to.WriteInt32(Epoch);
        to.WriteInt64(Next.Value);
        to.WriteBoolean(IsReset);
        return new PartitionOperation(OperationKind.CommitPosition, to.WrittenMemory) { IsIdempotent = true, IsAdministrative = IsReset };
    }

    public static PositionOperation? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        PositionOperation operation = new(
            new GroupId(from.ReadGuid()),
            from.ReadInt32(),
            new Offset(from.ReadNumber()),
            from.ReadBoolean()
        );
        return from.IsAtEnd && operation.Epoch >= 0 ? operation : null;
    }
}
