using GoQueue.Core;

namespace GoQueue.Partitions.Schedule;

/// <summary>The run of a recurring schedule that follows the one being delivered.</summary>
/// <param name="Schedule">The schedule before the update.</param>
/// <param name="DueAt">The run time according to the recurrence rule.</param>
/// <param name="WaitsUntil">
/// The run's time in the delivery order: not before its due time, and after all messages delivered with the previous run.
/// </param>
public readonly record struct NextRun(RecurringSchedule Schedule, UnixMillis DueAt, UnixMillis WaitsUntil);
