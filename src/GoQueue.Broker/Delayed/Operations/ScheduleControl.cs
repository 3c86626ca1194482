using System.Buffers;
using GoQueue.Broker.Operations;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Broker.Delayed.Operations;

/// <summary>A request to pause, resume or run a recurring schedule. The response is that of a <see cref="RecurringQuery"/>.</summary>
/// <param name="RunId">See <see cref="RecurringSchedule.ManualRunId"/>.</param>
internal readonly record struct ScheduleControl(string Name, ScheduleAction Action, long RunId)
{
    public static ScheduleControl? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        ScheduleControl control = new(from.ReadName(ScheduleName.MaxLength), (ScheduleAction)from.ReadByte(), from.ReadInt64());
        return from.IsAtEnd && control is { Name.Length: > 0, Action: >= ScheduleAction.Pause and <= ScheduleAction.Run } ? control : null;
    }

    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new(64);
        to.WriteName(Name);
        to.WriteByte((byte)Action);
        to.WriteInt64(RunId);
        return new PartitionOperation(OperationKind.ControlSchedule, to.WrittenMemory)
        {
            IsIdempotent = Action != ScheduleAction.Run || RunId != 0,
            IsAdministrative = true,
        };
    }
}
