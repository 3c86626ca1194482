using System.Collections.Concurrent;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery;

/// <summary>
/// Gives a shared group a committed offset in every partition that it subscribes to. A poll stops at the first partition that has enough
/// messages, and the metadata does not list the topics of a group without members. These offsets are therefore the only durable record
/// of the subscription: they make the lag complete, and they fix the start of a group that begins at the latest offset.
/// </summary>
internal sealed class GroupSubscriptions(IPartitionRoutes routes, IMetadataLog metadata)
{
    private const int MaxConcurrentOpens = 64;
    private const int SmallestPruned = 1024;

    private readonly ConcurrentDictionary<(GroupId Group, TopicPartition Partition), bool> opened = new();
    private int pruneAt = SmallestPruned;

    /// <summary>Contacts each leader once per group and process. After a failure, the first lease there creates the offset.</summary>
    public Task OpenAsync<T>(GroupId group, IReadOnlyList<T> sources, Func<T, TopicPartition> partitionOf, Func<T, LeaseRequest> leaseOf)
    {
        List<(TopicPartition, LeaseRequest)>? missing = null;
        for (int i = 0; i < sources.Count; i++)
        {
            TopicPartition partition = partitionOf(sources[i]);
            if (!opened.ContainsKey((group, partition)) && HasLeader(partition) && opened.TryAdd((group, partition), true))
            {
                (missing ??= []).Add((partition, leaseOf(sources[i])));
            }
        }

        return missing is null ? Task.CompletedTask : OpenAsync(missing);
    }

    private async Task OpenAsync(List<(TopicPartition Partition, LeaseRequest Lease)> missing)
    {
        Prune();
        foreach ((TopicPartition Partition, LeaseRequest Lease)[] some in missing.Chunk(MaxConcurrentOpens))
        {
            await TaskWaiting.AllAsync(
                some.Select(async one =>
                {
                    using OperationReply reply = await routes.OperateAsync(
                        one.Partition,
                        one.Lease.ToWait(TimeSpan.Zero),
                        CancellationToken.None
                    );
                })
            );
        }
    }

    private bool HasLeader(TopicPartition partition) =>
        metadata.Image.TryGetPartition(partition, out PartitionImage? image) && image.Leader is not null;

    /// <summary>Removes deleted groups and topics whenever the table has doubled.</summary>
    private void Prune()
    {
        if (opened.Count < pruneAt)
        {
            return;
        }

        MetadataImage image = metadata.Image;
        foreach ((GroupId Group, TopicPartition Partition) key in opened.Keys)
        {
            if (!image.TryGetGroup(key.Group, out _) || !image.TryGetPartition(key.Partition, out _))
            {
                opened.TryRemove(key, out _);
            }
        }

        pruneAt = Math.Max(SmallestPruned, opened.Count * 2);
    }
}
