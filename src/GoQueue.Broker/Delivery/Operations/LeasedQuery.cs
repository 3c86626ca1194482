using System.Buffers;
using System.Text;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Delivery.Operations;

/// <summary>A query for a consumer's leased message count across all partitions of one leader node.</summary>
internal sealed record LeasedQuery(GroupId Group, string Consumer)
{
    private const int MaxConsumerBytes = 1024;

    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new(64);
        to.WriteGuid(Group.Value);
        to.WriteBlob(Encoding.UTF8.GetBytes(Consumer));
        return new PartitionOperation(OperationKind.CountLeased, to.WrittenMemory) { IsIdempotent = true, Timeout = PollBudget.Request };
    }

    public static LeasedQuery? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        LeasedQuery read = new(new GroupId(from.ReadGuid()), Encoding.UTF8.GetString(from.ReadBlob(MaxConsumerBytes)));
        return from.IsAtEnd ? read : null;
    }

    public static OperationReply Reply(int messages)
    {
        ArrayBufferWriter<byte> to = new(4);
        to.WriteInt32(messages);
        return OperationReply.Of(to.WrittenMemory);
    }

    /// <summary>Parses the response. Returns null if the format is unrecognized, for example from another version.</summary>
    public static int? ReadReply(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        int messages = from.ReadInt32();
        return from.IsAtEnd && messages >= 0 ? messages : null;
    }
}
