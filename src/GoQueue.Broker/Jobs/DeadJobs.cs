using GoQueue.Broker.Controller;
using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.Actions;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Jobs;

/// <summary>
/// Checks whether dead-lettered jobs are still dead. A job's cursor has the position of its copy, and only the leader of that partition
/// knows whether the copy was redriven, discarded or deleted.
/// </summary>
internal sealed class DeadJobs(BrokerEnvironment environment, IMetadataLog metadata, IPartitionRoutes routes)
{
    public const string Removed = "the job was dead-lettered, and its dead letter has since been redriven, discarded or deleted";

    private static readonly JobCommand Lookup = new(JobAction.None, JobState.Unknown, string.Empty, string.Empty);

    public static void AddOperation(OperationTable operations, IMetadataLog metadata) =>
        operations.Add(OperationKind.CheckDeadLetters, call =>
            JobOperation.Read(call.Body) is { } operation ? DescribeAsync(call.Partition, operation.Offsets, metadata) : call.RejectAsync()
        );

    /// <summary>Returns the results in their order, without the positions of the copies, which not every caller may see.</summary>
    public async Task<JobResult[]> CheckAsync(JobResult[] results, CancellationToken cancellationToken)
    {
        JobResult[] current = Array.ConvertAll(results, static one => one with { Job = one.Job with { DeadLetter = null } });
        IEnumerable<int> dead = Enumerable
            .Range(0, results.Length)
            .Where(i => results[i] is { IsChanged: false, Job.DeadLetter: not null });
        foreach (IGrouping<TopicPartition, int> partition in dead.GroupBy(i => CopyOf(i).Partition))
        {
            foreach (int[] some in partition.Chunk(JobSelection.MaxPage))
            {
                Result<bool[]> pending = await ArePendingAsync(
                    partition.Key,
                    Array.ConvertAll(some, i => CopyOf(i).Offset),
                    cancellationToken
                );
                foreach ((int at, int i) in some.Index())
                {
                    current[i] =
                        !pending.IsOk ? JobOutcomes.Failed(current[i].Job with { State = JobState.Settled }, pending.Error)
                        : pending.Value[at] ? current[i]
                        : new JobResult(current[i].Job with { State = JobState.Failed }, false, Removed);
                }
            }
        }

        return current;

        (TopicPartition Partition, Offset Offset) CopyOf(int index) => results[index].Job.DeadLetter!.Value;
    }

    private static async ValueTask<OperationReply> DescribeAsync(
        PartitionLoop partition,
        IReadOnlyList<Offset> copies,
        IMetadataLog metadata
    )
    {
        LeaderEpoch leadership = partition.LeadingEpoch;
        Error error = await partition.ConfirmStateAsync(leadership);
        MetadataImage image = metadata.Image;
        GroupId redrives = RedriveGroups.IdFor(image, image.NameOf(partition.Partition.Topic));
        if (
            error.Code != ErrorCode.None
            || !(
                await partition.InspectAsync(state =>
                    state.Cursors.TryGet(redrives, out GroupCursor? found) ? found : GroupCursor.At(Offset.Zero)
                )
            ).TryGet(out GroupCursor? cursor, out error)
        )
        {
            return OperationReply.Refused(error);
        }

        Offset start = partition.LogStart;
        error = await partition.ConfirmStateAsync(leadership);
        return error.Code == ErrorCode.None
            ? JobOperation.Reply([.. copies.Select((copy, index) => (index, Describe(copy)))])
            : OperationReply.Refused(error);

        JobResult Describe(Offset copy) =>
            new(
                new Job(partition.Partition, copy, copy >= start && !cursor.IsSettled(copy) ? JobState.Dead : JobState.Failed),
                false,
                null
            );
    }

    private async Task<Result<bool[]>> ArePendingAsync(TopicPartition partition, Offset[] copies, CancellationToken cancellationToken)
    {
        // The first dead letter creates its topic, which this node may not know yet.
        if (!metadata.Image.TryGetTopic(partition.Topic, out _) && await environment.CatchUpAsync(cancellationToken) is { } unsure)
        {
            return unsure;
        }

        if (!metadata.Image.TryGetTopic(partition.Topic, out _))
        {
            return new bool[copies.Length];
        }

        JobOperation operation = new(default, Lookup, IsDryRun: false, copies, []);
        Result<(int Index, JobResult Result)[]> found = await operation.SendAsync(
            routes,
            partition,
            OperationKind.CheckDeadLetters,
            cancellationToken
        );
        return found.IsOk ? Array.ConvertAll(found.Value, static one => one.Result.Job.State == JobState.Dead) : found.Error;
    }
}
