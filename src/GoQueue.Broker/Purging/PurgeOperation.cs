using System.Buffers;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Purging;

/// <summary>A request to a partition leader to purge messages (docs/internals/protocols/operations.md).</summary>
/// <param name="Group">The default id purges the topic.</param>
/// <param name="Before">None purges everything that is stored.</param>
internal readonly record struct PurgeOperation(GroupId Group, Offset Before, bool IsDryRun)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(20);

    /// <summary>See <see cref="PurgeRequest.FreesSpace"/>. Requires format level 4.</summary>
    public bool FreesSpace { get; init; }

    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new(32);
        to.WriteGuid(Group.Value);
        to.WriteInt64(Before.Value);
        to.WriteBoolean(IsDryRun);
        if (FreesSpace)
        {
            to.WriteBoolean(true);
        }

        return new PartitionOperation(OperationKind.Purge, to.WrittenMemory)
        {
            IsIdempotent = IsDryRun || !Before.IsNone,
            MaxWait = MaxWait,
        };
    }

    public static PurgeOperation? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        PurgeOperation operation = new(new GroupId(from.ReadGuid()), new Offset(from.ReadInt64()), from.ReadBoolean())
        {
            FreesSpace = !from.IsAtEnd && from.ReadBoolean(),
        };
        return from.IsAtEnd && operation.Before.Value >= -1 ? operation : null;
    }

    public static OperationReply Reply(Offset before, long messages, long delayed)
    {
        ArrayBufferWriter<byte> to = new(24);
        to.WriteInt64(before.Value);
        to.WriteInt64(messages);
        to.WriteInt64(delayed);
        return OperationReply.Of(to.WrittenMemory);
    }

    public static Result<PurgedPartition> ReadReply(PartitionIndex partition, OperationReply reply)
    {
        FieldReader from = new(reply.Body.Span);
        PurgedPartition purged = new(partition, new Offset(from.ReadNumber()), from.ReadNumber(), from.ReadNumber());
        return reply.Error.Code != ErrorCode.None ? reply.Error
            : from.IsAtEnd ? purged
            : new Error(ErrorCode.Internal, $"the leader of partition {partition} returned an unexpected response to a purge");
    }
}
