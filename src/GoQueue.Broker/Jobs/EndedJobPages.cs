using GoQueue.Broker.Delivery;
using GoQueue.Broker.Groups;
using GoQueue.Core;

namespace GoQueue.Broker.Jobs;

/// <summary>
/// Merges the ended jobs of several partitions into one list. Its order is the stamp, descending, then the partition, then the offset,
/// descending. A <see cref="JobPosition"/> holds a stamp as its time, and continues below its offset.
/// </summary>
internal static class EndedJobPages
{
    private static readonly Offset Top = new(long.MaxValue / 4);

    /// <summary>Returns where a partition continues.</summary>
    /// <param name="order">Compares the index of the partition with that of the token's partition.</param>
    public static JobPosition StartOf(JobPageToken? token, int order) =>
        token is not { Position: var position } ? new JobPosition(Top, new UnixMillis(long.MaxValue))
        : order == 0 ? position
        : position with { Offset = order < 0 ? Offset.Zero : Top };

    /// <summary>A page ends where a partition's response does, because that partition may have the next job.</summary>
    public static JobPage Merge(JobSelection selection, IEnumerable<(TopicPartition Partition, Job[] Jobs, JobPosition? Next)> responses)
    {
        List<(JobPosition Before, TopicPartition Partition, Job? Job)> all = [];
        foreach ((TopicPartition partition, Job[] found, JobPosition? next) in responses)
        {
            all.AddRange(
                found
                    .OrderByDescending(static job => job.Offset)
                    .Select(job => (new JobPosition(job.Offset.Next, new UnixMillis(job.Stamp)), partition, (Job?)job))
            );
            if (next is { } rest)
            {
                all.Add((rest, partition, null));
            }
        }

        List<Job> jobs = [];
        long bytes = 0;
        foreach ((JobPosition before, TopicPartition partition, Job? job) in all.OrderByDescending(static one => one.Before.DueAt.Value))
        {
            if (job is null || jobs.Count == selection.MaxJobs || bytes >= JobPageBuilder.MaxBytes)
            {
                return new JobPage(jobs, new JobPageToken(selection.State, partition.Topic, partition.Partition.Value, before).ToString());
            }

            jobs.Add(job);
            bytes += JobPageBuilder.SizeOf(job);
        }

        return new JobPage(jobs, null);
    }
}
