using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Delivery.Actions;

/// <summary>An action and its conditions. This type decides which jobs the action changes, also for a dry run.</summary>
/// <param name="Expected">The state for which the jobs were selected; Unknown accepts any state.</param>
/// <param name="GroupName">Written into dead letters.</param>
internal sealed record JobCommand(JobAction Action, JobState Expected, string GroupName, string? Reason)
{
    public const string InTransaction = "an open transaction is settling the job; retry when the transaction has ended";

    /// <summary>The error of an action that has failed after it may have changed a job. A repetition completes it.</summary>
    public static readonly Error Interrupted = new(
        ErrorCode.OutcomeUnknown,
        "the action was interrupted, and may have changed the jobs; retry"
    );

    /// <summary>Returns why the action leaves a job unchanged, or null if it changes the job.</summary>
    public string? WhyNot(Job job, UnixMillis now) =>
        (Action, job) switch
        {
            (_, { State: JobState.Unknown }) => "no job has this position; a delayed message gets a new offset when it is due",
            (_, { State: JobState.Finished }) => "the job has finished",
            (_, { State: JobState.Skipped }) => "the job was skipped",
            (_, { State: JobState.Failed }) => "the job has failed permanently and is not in the dead-letter queue",
            (_, { State: JobState.Settled }) => "the job has ended; the broker no longer knows how",
            (_, { State: JobState.Cancelled } or { Run.IsCancelling: true }) => "the job is already cancelled",
            (_, { State: JobState.Dead }) => "the job is dead-lettered: redrive or discard its dead letter",
            (_, { State: JobState.Retrying, NextRun.IsNone: true }) => "the job has no further attempt and waits for its dead letter",
            _ when Expected != JobState.Unknown && Ready(job.State) != Ready(Expected) => "the job has left the selected state",
            (_, { Run.Consumer: "" }) => InTransaction,
            (JobAction.Cancel, _) => null,
            (_, { State: JobState.Running }) => "the job is running: it can only be cancelled",
            (JobAction.Retry, { IsScheduled: true }) =>
                "all groups share the due time of a delayed message: reschedule the message instead",
            (_, { IsScheduled: true }) => "the message is not due yet: it can only be cancelled",
            (JobAction.Retry, _) when job.NextRun <= now => "the job is already due",
            _ => null,
        };

    /// <summary>A job moves between waiting and throttled without any change of its own.</summary>
    private static JobState Ready(JobState state) => state == JobState.Throttled ? JobState.Waiting : state;
}
