using GoQueue.Core;
using GoQueue.Partitions.Jobs;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>What the job history knows about the latest runs of a schedule.</summary>
/// <param name="Outcome">The result of the latest run that has ended or failed.</param>
/// <param name="LastSuccess">When a run was last acknowledged, or None.</param>
internal readonly record struct ScheduleRuns(JobEndKind Outcome, UnixMillis LastSuccess, bool HasPending)
{
    /// <summary>The outcome of a failed run that has not ended. It is never stored, and an older node shows no outcome for it.</summary>
    public const JobEndKind Retrying = (JobEndKind)byte.MaxValue;

    public static bool IsFailure(JobEndKind outcome) => outcome is Retrying or JobEndKind.DeadLettered or JobEndKind.Failed;
}
