using System.Buffers;
using System.Text;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;
using GoQueue.Partitions.Jobs;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Broker.Delayed.Operations;

/// <summary>A request to create or replace a recurring schedule.</summary>
internal sealed record RecurringOperation(string Name, ScheduleRule Rule, ReadOnlyMemory<byte> Batch)
{
    /// <summary>The creator's name in UTF-8; empty if unknown.</summary>
    public ReadOnlyMemory<byte> Producer { get; init; }

    /// <summary>Whether a different schedule with the same name is replaced. Encoded in the operation kind.</summary>
    public bool Replaces { get; init; }

    /// <summary>The status of a new schedule. An existing schedule takes only the pin from it. Requires format level 3 unless it is None.</summary>
    public ScheduleStatus Status { get; init; } = ScheduleStatus.None;

    /// <summary>The next run of a schedule that another partition hands over; otherwise None. Requires format level 3.</summary>
    public UnixMillis InheritedRun { get; init; } = UnixMillis.None;

    /// <summary>Encodes the request as an idempotent operation.</summary>
    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteName(Name);
        to.WriteBlob(ScheduleRules.Write(Rule));
        to.WriteBlob(Batch.Span);
        to.WriteBlob(Producer.Span);
        if (Status != ScheduleStatus.None || !InheritedRun.IsNone)
        {
            Status.Write(to);
            to.WriteInt64(InheritedRun.Value);
        }

        return new PartitionOperation(Replaces ? OperationKind.UpsertSchedule : OperationKind.CreateSchedule, to.WrittenMemory)
        {
            IsIdempotent = true,
            IsAdministrative = true,
        };
    }

    public static RecurringOperation? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        RecurringOperation operation = new(
            from.ReadName(Metadata.Topics.ScheduleName.MaxLength),
            ScheduleRules.Read(from.ReadBlob(int.MaxValue)),
            from.ReadBlob(int.MaxValue).ToArray()
        )
        {
            Producer = from.ReadBlob(ProducerHeader.MaxBytes).ToArray(),
        };
        if (from.IsAtEnd)
        {
            return operation;
        }

        operation = operation with { Status = ScheduleStatus.Read(ref from), InheritedRun = new UnixMillis(from.ReadInt64()) };
        bool isValid =
            !operation.Status.IsMoving
            && operation.InheritedRun >= UnixMillis.None
            && operation.InheritedRun.Value <= DeliveredMessages.LatestDue;
        return from.IsAtEnd && isValid ? operation : null;
    }
}

/// <summary>A request to list a partition's recurring schedules or to delete one.</summary>
/// <param name="Name">The schedule name; empty selects all.</param>
internal readonly record struct RecurringQuery(string Name)
{
    private const int Head = 2 + 4 + 8 + 4 + 4;

    public PartitionOperation ToOperation(OperationKind kind)
    {
        ArrayBufferWriter<byte> to = new(64);
        to.WriteName(Name);
        return new PartitionOperation(kind, to.WrittenMemory) { IsIdempotent = kind == OperationKind.ListSchedules };
    }

    public static RecurringQuery? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        RecurringQuery query = new(from.ReadName(Metadata.Topics.ScheduleName.MaxLength));
        return from.IsAtEnd ? query : null;
    }

    /// <param name="hasMessages">Whether to include each schedule's message.</param>
    /// <param name="outcomes">Empty, or the last outcome of each schedule. Requires format level 4.</param>
    public static OperationReply Reply(
        IReadOnlyCollection<RecurringSchedule> schedules,
        bool hasMessages,
        List<JobEndKind>? outcomes = null
    )
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt32(schedules.Count);
        foreach (RecurringSchedule schedule in schedules)
        {
            (ReadOnlyMemory<byte> batch, string? producer) = ProducerHeader.Split(schedule.Batch);
            to.WriteName(schedule.Name);
            to.WriteBlob(schedule.Rule.Span);
            to.WriteInt64(schedule.DueAt.Value);
            to.WriteBlob(hasMessages ? batch.Span : default);
            to.WriteBlob(ProducerHeader.Encode(producer));
        }

        // Only a cluster at format level 3 has such schedules, so older nodes never receive these fields.
        foreach (RecurringSchedule schedule in outcomes?.Count > 0 || schedules.Any(static one => one.HasStatus) ? schedules : [])
        {
            schedule.Status.Write(to);
        }

        outcomes?.ForEach(outcome => to.WriteByte((byte)outcome));
        return OperationReply.Of(to.WrittenMemory);
    }

    public static ScheduleDescription[]? ReadReply(ReadOnlySpan<byte> body, PartitionIndex partition)
    {
        FieldReader from = new(body);
        ScheduleDescription[] schedules = new ScheduleDescription[from.ReadCount(Head, int.MaxValue)];
        for (int i = 0; i < schedules.Length; i++)
        {
            schedules[i] = new ScheduleDescription(
                from.ReadName(Metadata.Topics.ScheduleName.MaxLength),
                partition,
                ScheduleRules.Read(from.ReadBlob(int.MaxValue)),
                new UnixMillis(from.ReadNumber()),
                from.ReadBlob(int.MaxValue).ToArray()
            )
            {
                Producer = from.ReadBlob(ProducerHeader.MaxBytes) is { IsEmpty: false } producer ? Encoding.UTF8.GetString(producer) : null,
            };
        }

        bool hasStatus = !from.IsAtEnd;
        for (int i = 0; hasStatus && i < schedules.Length; i++)
        {
            ScheduleStatus status = ScheduleStatus.Read(ref from);
            schedules[i] = schedules[i] with
            {
                Status = status,
                IsPaused = status.IsPaused,
                LastRun = status.LastRun,
                NextRun = status.IsPaused ? UnixMillis.None : schedules[i].NextRun,
            };
        }

        for (int i = 0; !from.IsAtEnd && i < schedules.Length; i++)
        {
            schedules[i] = schedules[i] with { LastOutcome = NameOf((JobEndKind)from.ReadByte()) };
        }

        return from.IsAtEnd ? schedules : null;
    }

    private static string? NameOf(JobEndKind outcome) =>
        outcome switch
        {
            JobEndKind.Acknowledged => "finished",
            JobEndKind.Skipped => "skipped",
            JobEndKind.Cancelled => "cancelled",
            JobEndKind.Failed => "failed",
            JobEndKind.DeadLettered => "dead",
            ScheduleRuns.Retrying => "retrying",
            _ => null,
        };
}
