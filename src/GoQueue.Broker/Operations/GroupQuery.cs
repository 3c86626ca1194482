using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Operations;

/// <summary>
/// Encodes the operations whose only argument is a group: describe its position, delete its offset, and return its leases.
/// </summary>
internal static class GroupQuery
{
    public static PartitionOperation Describe(GroupId group) => Of(OperationKind.DescribePosition, group) with { IsIdempotent = true };

    public static PartitionOperation Forget(GroupId group) => Of(OperationKind.ForgetGroup, group) with { IsIdempotent = true };

    public static PartitionOperation ReturnLeases(GroupId group) => Of(OperationKind.ReturnLeases, group) with { IsIdempotent = true };

    public static GroupId? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        GroupId group = new(from.ReadGuid());
        return from.IsAtEnd ? group : null;
    }

    /// <summary>Reads the group id with which most operation bodies start.</summary>
    public static GroupId GroupOf(ReadOnlySpan<byte> body) => new(new FieldReader(body).ReadGuid());

    private static PartitionOperation Of(OperationKind kind, GroupId group)
    {
        ArrayBufferWriter<byte> to = new(16);
        to.WriteGuid(group.Value);
        return new PartitionOperation(kind, to.WrittenMemory);
    }
}
