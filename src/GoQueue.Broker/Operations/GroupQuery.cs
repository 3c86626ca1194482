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

    /// <param name="member">A shared member, which requires format level 6, or 0 for all leases.</param>
    public static PartitionOperation ReturnLeases(GroupId group, int member = 0) =>
        Of(OperationKind.ReturnLeases, group, member) with
        {
            IsIdempotent = true,
        };

    /// <summary>The member is 0 for all leases.</summary>
    public static (GroupId Group, int Member)? ReadReturn(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        (GroupId, int) read = (new(from.ReadGuid()), from.IsAtEnd ? 0 : from.ReadInt32());
        return from.IsAtEnd ? read : null;
    }

    public static GroupId? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        GroupId group = new(from.ReadGuid());
        return from.IsAtEnd ? group : null;
    }

    /// <summary>Reads the group id with which most operation bodies start.</summary>
    public static GroupId GroupOf(ReadOnlySpan<byte> body) => new(new FieldReader(body).ReadGuid());

    private static PartitionOperation Of(OperationKind kind, GroupId group, int member = 0)
    {
        ArrayBufferWriter<byte> to = new(20);
        to.WriteGuid(group.Value);
        if (member != 0)
        {
            to.WriteInt32(member);
        }

        return new PartitionOperation(kind, to.WrittenMemory);
    }
}
