using System.Buffers;
using GoQueue.Broker.Delivery.Limits;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>A coordinator's query for the number of a group's leases in a partition.</summary>
/// <param name="MetadataVersion">The leader applies this version first, so that it stops calling the previous coordinator.</param>
internal sealed record PermitUsageQuery(GroupId Group, long MetadataVersion)
{
    public static PermitUsageQuery? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        PermitUsageQuery query = new(new GroupId(from.ReadGuid()), from.ReadNumber());
        return from.IsAtEnd ? query : null;
    }

    public static OperationReply Reply(PermitUsage usage)
    {
        ArrayBufferWriter<byte> to = new(16);
        usage.Write(to);
        return OperationReply.Of(to.WrittenMemory);
    }

    public static PermitUsage? ReadReply(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        PermitUsage usage = PermitUsage.Read(ref from);
        return from.IsAtEnd && usage.Held >= 0 ? usage : null;
    }

    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new(24);
        to.WriteGuid(Group.Value);
        to.WriteInt64(MetadataVersion);
        return new PartitionOperation(OperationKind.CountPermits, to.WrittenMemory)
        {
            IsIdempotent = true,
            Timeout = TimeSpan.FromSeconds(1),
        };
    }
}
