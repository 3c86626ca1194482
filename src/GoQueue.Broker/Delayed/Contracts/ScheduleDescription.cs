using GoQueue.Core;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Broker.Delayed;

/// <summary>A recurring schedule of a topic.</summary>
/// <param name="Partition">Where its messages go.</param>
/// <param name="NextRun">When the next message is due.</param>
/// <param name="Batch">A record batch with its message; empty in a list.</param>
public sealed record ScheduleDescription(
    string Name,
    PartitionIndex Partition,
    ScheduleRule Rule,
    UnixMillis NextRun,
    ReadOnlyMemory<byte> Batch
)
{
    /// <summary>The user or address that created the schedule; null if unknown.</summary>
    public string? Producer { get; init; }

    /// <summary>A paused schedule has no next run.</summary>
    public bool IsPaused { get; init; }

    /// <summary>When the schedule last published its message; None if that is not known.</summary>
    public UnixMillis LastRun { get; init; } = UnixMillis.None;

    /// <summary>The job state of the latest run that has ended or is retrying; null if none is known.</summary>
    public string? LastOutcome { get; init; }

    internal ScheduleStatus Status { get; init; } = ScheduleStatus.None;
}
