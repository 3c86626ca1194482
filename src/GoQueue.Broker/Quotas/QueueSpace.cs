using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Threading;

namespace GoQueue.Broker.Quotas;

/// <summary>
/// Frees space before a storage quota rejects publishes: the settled messages of SQS queues, and those that only a pending message keeps in
/// other queues. One caller at a time.
/// </summary>
internal sealed class QueueSpace(PartitionTable partitions, TimeProvider time, TaskObserver tasks)
{
    /// <summary>The rest of the quota takes the messages that arrive until the segments are deleted.</summary>
    private const double Threshold = 0.8;

    /// <summary>A smaller queue is left alone until the quota is reached, because each deletion costs several fsyncs.</summary>
    private const double SmallShare = 0.001;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    private readonly Dictionary<TopicPartition, Task> running = [];

    /// <param name="uses">The best known cluster-wide usage.</param>
    public async Task FreeAsync(MetadataImage image, IEnumerable<QuotaUse> uses)
    {
        Dictionary<QuotaSubject, double> smallest = [];
        foreach (QuotaUse use in uses.Where(static use => use.Resource == QuotaResource.StoredBytes))
        {
            if (image.Quotas.Of(use.Subject).LimitOf(use.Resource) is > 0 and long limit && use.Amount >= limit * Threshold)
            {
                smallest[use.Subject] = use.Amount < limit ? limit * SmallShare : 0;
            }
        }

        running.Where(static one => one.Value.IsCompleted).ToList().ForEach(one => running.Remove(one.Key));
        if (smallest.Count == 0)
        {
            return;
        }

        foreach (PartitionLoop loop in partitions.InOrder().Where(loop => !running.ContainsKey(loop.Partition)))
        {
            double bytes = SmallestOf(loop);
            if (bytes == 0)
            {
                loop.Deletions.NoteQuotaReached();
            }

            bool isSqs = DeliveryPolicy.QueueOwning(image, loop.Partition.Topic) is not null;
            if ((isSqs || loop.Topic is { KeepUnsettled: true } or { DeleteSettledAfterMillis: >= 0 }) && loop.SizeBytes > bytes)
            {
                SpaceNeed need = bytes == 0 ? SpaceNeed.QuotaReached : SpaceNeed.NearQuota;
                tasks.Observe(running[loop.Partition] = FreeAsync(loop, isSqs, need), "deleting settled messages");
            }
        }

        try
        {
            await TaskWaiting.AllAsync(running.Values).WithinAsync(MaxWait, time, CancellationToken.None);
        }
        catch (TimeoutException)
        {
            // A slow partition must not stop the usage reports.
        }

        double SmallestOf(PartitionLoop loop) =>
            loop.LeadingEpoch != LeaderEpoch.None && image.TryGetTopic(loop.Partition.Topic, out TopicImage? topic)
                ? topic
                    .Creator.HoldersIn(image.Tenants.OwnerOf(topic.Name))
                    .Min(holder => smallest.GetValueOrDefault(holder, double.MaxValue))
                : double.MaxValue;
    }

    private static async Task FreeAsync(PartitionLoop loop, bool isSqs, SpaceNeed need)
    {
        await (isSqs ? loop.Deletions.DeleteSettledAsync() : Task.CompletedTask);
        await loop.InspectAsync(_ =>
        {
            loop.Deletions.Space.Request(need);
            return true;
        });
        await loop.Deletions.Space.Round;
    }
}
