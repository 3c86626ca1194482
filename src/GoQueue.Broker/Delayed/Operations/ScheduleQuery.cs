using System.Buffers;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Broker.Delayed.Operations;

/// <summary>A query for a partition's pending delayed messages.</summary>
/// <param name="Id">Selects one message; None selects all.</param>
/// <param name="Key">Selects the message with this schedule key; empty selects all.</param>
internal readonly record struct ScheduleQuery(Offset Id, int MaxMessages, ReadOnlyMemory<byte> Key = default)
{
    /// <summary>When listing all messages, starts after this key.</summary>
    public PendingKey After { get; init; } = ScheduleKeys.BeforeFirst;

    private const int MessageHead = 8 + 8 + 4;

    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new(16);
        to.WriteInt64(Id.Value);
        to.WriteInt32(MaxMessages);
        to.WriteBlob(Key.Span);
        to.WriteInt64(After.First);
        to.WriteInt64(After.Second);
        return new PartitionOperation(OperationKind.ListScheduled, to.WrittenMemory) { IsIdempotent = true };
    }

    public static ScheduleQuery? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        ScheduleQuery query = new(new Offset(from.ReadInt64()), from.ReadInt32(), from.ReadBlob(int.MaxValue).ToArray())
        {
            After = new PendingKey(from.ReadInt64(), from.ReadInt64()),
        };
        return from.IsAtEnd && query.MaxMessages >= 0 && query.Id >= Offset.None ? query : null;
    }

    public static OperationReply Reply(IReadOnlyList<ScheduledMessage> messages, long count)
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt64(count);
        to.WriteInt32(messages.Count);
        foreach (ScheduledMessage message in messages)
        {
            to.WriteInt64(message.Id.Value);
            to.WriteInt64(message.DueAt.Value);
            to.WriteBlob(message.Batch.Span);
        }

        return OperationReply.Of(to.WrittenMemory);
    }

    public static (IReadOnlyList<ScheduledMessage> Messages, long Count)? ReadReply(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        long count = from.ReadNumber();
        ScheduledMessage[] messages = new ScheduledMessage[from.ReadCount(MessageHead, int.MaxValue)];
        for (int i = 0; i < messages.Length; i++)
        {
            messages[i] = new ScheduledMessage(
                new Offset(from.ReadNumber()),
                new UnixMillis(from.ReadNumber()),
                from.ReadBlob(int.MaxValue).ToArray()
            );
        }

        return from.IsAtEnd ? (messages, count) : null;
    }
}
