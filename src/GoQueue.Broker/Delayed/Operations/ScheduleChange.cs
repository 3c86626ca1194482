using System.Buffers;
using System.Text;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Delayed.Operations;

/// <summary>A request to reschedule or cancel a delayed message.</summary>
/// <param name="DeliverAt">The new delivery time; None cancels the message.</param>
internal readonly record struct ScheduleChange(Offset Id, UnixMillis DeliverAt)
{
    /// <summary>The requester, recorded in the message trace.</summary>
    public ChangeAuthor By { get; init; }

    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new(32);
        to.WriteInt64(Id.Value);
        to.WriteInt64(DeliverAt.Value);
        to.WriteBlob(ProducerHeader.Encode(By.Name));
        to.WriteBoolean(By.IsAlwaysRecorded);
        return new PartitionOperation(OperationKind.ChangeScheduled, to.WrittenMemory) { IsIdempotent = true, IsAdministrative = true };
    }

    public static ScheduleChange? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        ScheduleChange change = new(new Offset(from.ReadNumber()), new UnixMillis(from.ReadInt64()))
        {
            By = new ChangeAuthor(Encoding.UTF8.GetString(from.ReadBlob(ProducerHeader.MaxBytes)), from.ReadBoolean()),
        };
        return from.IsAtEnd && change.DeliverAt >= UnixMillis.None ? change : null;
    }
}
