using System.Buffers;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Jobs;

/// <summary>A request to wait until a group has settled a message.</summary>
internal sealed record JobWaitQuery(GroupId Group, Offset Job, int WaitMillis)
{
    public static JobWaitQuery? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        JobWaitQuery query = new(new GroupId(from.ReadGuid()), new Offset(from.ReadNumber()), from.ReadInt32());
        return from.IsAtEnd ? query : null;
    }

    public static OperationReply Reply(bool isPending) => OperationReply.Of(isPending ? (byte[])[1] : []);

    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new(32);
        to.WriteGuid(Group.Value);
        to.WriteInt64(Job.Value);
        to.WriteInt32(WaitMillis);
        return new PartitionOperation(OperationKind.AwaitJob, to.WrittenMemory) { IsIdempotent = true };
    }
}
