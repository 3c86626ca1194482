using GoQueue.Broker.Groups;
using GoQueue.Broker.Redriving;
using GoQueue.Core;

namespace GoQueue.Broker.Jobs;

/// <summary>Builds and compares the results of requests about single jobs.</summary>
internal static class JobOutcomes
{
    public const string NotInHistory = "no job has this id, or the job ended before the topic's job history begins";

    public static JobResult Failed(Job job, Error error) => new(job, false, error.Detail) { Error = error };

    /// <summary>The job of a result that names no position.</summary>
    public static Job Nowhere(TopicId topic) => new(new TopicPartition(topic, new PartitionIndex(-1)), Offset.None, JobState.Unknown);

    /// <summary>Returns whether the group has yet to finish the job.</summary>
    public static bool IsPending(Job job) => job.State is >= JobState.Waiting and <= JobState.Throttled;

    /// <summary>Returns whether a search of the logs can improve on what the deduplication indexes have for an id.</summary>
    public static bool NeedsSearch(JobResult[] indexed) =>
        indexed.Length == 0 || (!Array.Exists(indexed, IsCurrent) && Array.Exists(indexed, static one => one.Error.Code == ErrorCode.None));

    /// <summary>
    /// Chooses what a message id addresses among the results of all partitions: the pending jobs, or else the ended ones. A failed job may
    /// have been redriven, so it counts only if the search was complete and found no other.
    /// </summary>
    public static JobResult[] OfId(JobResult[] found, TopicId topic)
    {
        if (Array.Exists(found, IsCurrent))
        {
            return Array.FindAll(found, IsCurrent);
        }

        // An open transaction is about to publish the id, and the job at that position would be the current one.
        JobResult? failure = Array.Find(found, static one => one.Error.Code != ErrorCode.None && !one.Job.Offset.IsNone);
        JobResult[] ended = Array.FindAll(found, static one => one.Job.State is JobState.Finished or JobState.Cancelled or JobState.Dead);
        if (failure is null && ended.Length > 0)
        {
            return ended;
        }

        return
        [
            failure
                ?? Array.Find(found, static one => one.Error.Code != ErrorCode.None)
                ?? Array.Find(found, static one => one.Job.State == JobState.Settled)
                ?? Array.Find(found, static one => one.Job.State == JobState.Failed)
                ?? new JobResult(Nowhere(topic), false, "no message in the topic's deduplication window has this id"),
        ];
    }

    /// <summary>Like <see cref="OfId"/>, for a topic with a job history: the pending jobs, or else the job that ended last.</summary>
    public static JobResult[] OfIdInHistory(JobResult[] found, TopicId topic)
    {
        if (Array.Exists(found, IsCurrent))
        {
            return Array.FindAll(found, IsCurrent);
        }

        // Offsets order the jobs of one partition. A skipped job can lack an end time.
        JobResult? newest = found
            .Where(static one => one.Job is not ({ State: JobState.Unknown } or { State: JobState.Settled, EndedAt.IsNone: true }))
            .GroupBy(static one => one.Job.Partition, static (_, some) => some.MaxBy(static one => one.Job.Offset)!)
            .MaxBy(static one => one.Job.EndedAt.Value);
        bool isFinal = newest?.Job.State is JobState.Finished or JobState.Cancelled or JobState.Dead;
        return
        [
            Array.Find(found, one => one.Error.Code != ErrorCode.None && !(isFinal && one.IsDispensable))
                ?? newest
                ?? new JobResult(Nowhere(topic), false, NotInHistory),
        ];
    }

    /// <summary>Chooses among the pending runs of a unique id: the latest one, or after a redrive the one that runs first.</summary>
    public static JobResult[] CurrentRun(JobResult[] pending) =>
        pending.Length <= 1 || !Array.TrueForAll(pending, static one => one.Job.RunId != 0) ? pending
        : Array.Exists(pending, static one =>
            one.Job.Message?.Headers.Any(static header => header.Key == DeadLetterHeaders.RedrivenFromName) is true
        )
            ? [pending.MinBy(static one => (one.Job.IsScheduled, one.Job.Partition.Partition.Value, one.Job.Offset))!]
        : [pending.MaxBy(static one => (one.Job.Partition.Partition.Value, one.Job.Offset))!];

    private static bool IsCurrent(JobResult result) => result.IsChanged || IsPending(result.Job);
}
