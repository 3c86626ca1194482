using System.Buffers;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Positions.Operations;

/// <summary>A query for the number of a group's unsettled messages below an offset.</summary>
internal sealed record UnsettledQuery(GroupId Group, Offset Before)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new(24);
        to.WriteGuid(Group.Value);
        to.WriteInt64(Before.Value);
        return new PartitionOperation(OperationKind.CountUnsettled, to.WrittenMemory) { IsIdempotent = true, Timeout = Timeout };
    }

    public static UnsettledQuery? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        UnsettledQuery read = new(new GroupId(from.ReadGuid()), new Offset(from.ReadNumber()));
        return from.IsAtEnd ? read : null;
    }

    public static OperationReply Reply(long messages)
    {
        ArrayBufferWriter<byte> to = new(8);
        to.WriteInt64(messages);
        return OperationReply.Of(to.WrittenMemory);
    }

    /// <summary>Parses the count. Returns -1 if the response is malformed.</summary>
    public static long ReadReply(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        long messages = from.ReadInt64();
        return from.IsAtEnd ? messages : -1;
    }
}
