using GoQueue.Core;

namespace GoQueue.Partitions.Schedule;

/// <summary>
/// A schedule that publishes its message repeatedly. Its next run is stored as a delayed message under the schedule's id.
/// </summary>
/// <param name="Id">The offset of the record that created the schedule.</param>
/// <param name="Rule">
/// The encoded recurrence rule. Only leaders evaluate it, because time zone data changes and replay must be deterministic.
/// </param>
/// <param name="Batch">A record batch with its one message.</param>
/// <param name="DueAt">The next run time according to the rule.</param>
/// <param name="Run">The next run's key. It is later than the due time if later messages have already been delivered.</param>
/// <param name="RunBefore">
/// The previous run's key. That run is still pending if the leader failed between writing the next-run record and the message.
/// </param>
public sealed record RecurringSchedule(
    Offset Id,
    string Name,
    ReadOnlyMemory<byte> Rule,
    ReadOnlyMemory<byte> Batch,
    UnixMillis DueAt,
    PendingKey Run,
    PendingKey RunBefore
)
{
    /// <summary>A paused schedule has no pending run. This and the following properties require format level 3.</summary>
    public bool IsPaused { get; init; }

    /// <summary>When the schedule last published its message; None if that is not known.</summary>
    public UnixMillis LastRun { get; init; } = UnixMillis.None;

    /// <summary>Identifies the latest manual run, so that a retry of its request publishes nothing; 0 for none.</summary>
    public long ManualRunId { get; init; }

    /// <summary>Whether the creator named the partition for a keyed message, so that the schedule does not follow its key.</summary>
    public bool IsPinned { get; init; }

    /// <summary>Whether the schedule is being handed over to the partition of its key, which publishes the next run.</summary>
    public bool IsMoving { get; init; }

    public bool HasPendingRun => !IsPaused && !IsMoving;

    /// <summary>Whether the schedule needs format level 3.</summary>
    public bool HasStatus => Status != ScheduleStatus.None;

    public ScheduleStatus Status => new(IsPaused, IsPinned, IsMoving, LastRun, ManualRunId);

    public RecurringSchedule With(in ScheduleStatus status) =>
        this with
        {
            IsPaused = status.IsPaused,
            IsPinned = status.IsPinned,
            IsMoving = status.IsMoving,
            LastRun = status.LastRun,
            ManualRunId = status.ManualRunId,
        };
}
