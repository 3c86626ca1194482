using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery.Polling;

/// <summary>A leader node and one partition that it leads.</summary>
internal readonly record struct ClusterLeader(NodeId Node, TopicPartition Partition);

/// <summary>
/// Holds the in-flight limits of consumers that poll through this node. A consumer may also poll or settle through other nodes, so each
/// poll first queries the leaders for its lease counts. If one node leads all partitions, that node enforces the limit alone.
/// </summary>
internal sealed class ConsumerLeaseLimits(IPartitionRoutes routes, IMetadataLog metadata, TimeProvider time)
{
    /// <summary>How long counts are cached for use when a leader is unresponsive.</summary>
    private static readonly TimeSpan CacheTtl = TimeSpan.FromSeconds(30);

    /// <summary>How long a poll waits for a leader that recently failed to respond.</summary>
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromMilliseconds(50);

    private readonly UnresponsivePartitions silent = new(time);
    private readonly Dictionary<(GroupId Group, string Consumer), ConsumerLeaseLimit> limits = []; // also its own lock
    private (long Version, ClusterLeader[] Leaders) known = (-1, []); // guarded by the dictionary above
    private long sweptAt;

    /// <summary>Returns the consumer's refreshed limit, or null if a single leader can enforce it.</summary>
    public async ValueTask<ConsumerLeaseLimit?> EnterAsync(GroupId group, string consumer, int limit)
    {
        ClusterLeader[] leaders;
        ConsumerLeaseLimit? consumerLeaseLimit;
        lock (limits)
        {
            leaders = FindLeaders();
            if (leaders.Length < 2)
            {
                return null;
            }

            Sweep();
            if (!limits.TryGetValue((group, consumer), out consumerLeaseLimit))
            {
                limits.Add((group, consumer), consumerLeaseLimit = new ConsumerLeaseLimit());
            }

            consumerLeaseLimit.BeginPoll(limit, leaders, time.GetTimestamp());
        }

        PartitionOperation query = new LeasedQuery(group, consumer).ToOperation();
        await TaskWaiting.AllAsync(leaders.Select(leader => RefreshCountAsync(consumerLeaseLimit, leader, query)));
        return consumerLeaseLimit;
    }

    /// <summary>
    /// Updates the count of one leader. Without a response, the last known count stays. A leader that failed recently may be reachable
    /// again and may have leased messages through another node, so the poll still queries it, with a short timeout.
    /// </summary>
    private async Task RefreshCountAsync(ConsumerLeaseLimit limit, ClusterLeader leader, PartitionOperation query)
    {
        long before = limit.TotalLeasedFrom(leader.Node);
        Task<int?> counting = CountAsync(leader, query);
        int? count;
        try
        {
            count = await (silent.Contains(leader.Partition) ? counting.WithinAsync(ShortTimeout, time, CancellationToken.None) : counting);
        }
        catch (TimeoutException)
        {
            count = null;
        }

        if (count is { } messages)
        {
            limit.UpdateCount(leader.Node, messages, before);
        }
        else
        {
            limit.MarkUnresponsive(leader.Node);
        }
    }

    /// <summary>Returns null if the leader does not respond. An older node has no count: it applies the limit per partition.</summary>
    private async Task<int?> CountAsync(ClusterLeader leader, PartitionOperation query)
    {
        using OperationReply reply = await routes.OperateAsync(leader.Partition, query, CancellationToken.None);
        if (reply.Error.Code is ErrorCode.None or ErrorCode.MalformedRequest)
        {
            return LeasedQuery.ReadReply(reply.Body.Span) ?? 0;
        }

        silent.Add(leader.Partition);
        return null;
    }

    private ClusterLeader[] FindLeaders()
    {
        MetadataImage image = metadata.Image;
        if (image.Version != known.Version)
        {
            known = (image.Version, [.. image.Brokers.SelectMany(broker => LedBy(image, broker.Node).Take(1))]);
        }

        return known.Leaders;
    }

    private static IEnumerable<ClusterLeader> LedBy(MetadataImage image, NodeId node) =>
        image
            .TopicsOn(node)
            .SelectMany(topic =>
                topic
                    .Partitions.Where(partition => partition.Leader == node)
                    .Select(partition => new ClusterLeader(node, new TopicPartition(topic.Id, partition.Index)))
            );

    private void Sweep()
    {
        if (time.GetElapsedTime(sweptAt) < CacheTtl)
        {
            return;
        }

        sweptAt = time.GetTimestamp();
        foreach (((GroupId, string) key, ConsumerLeaseLimit limit) in limits)
        {
            if (time.GetElapsedTime(limit.UsedAt) >= CacheTtl)
            {
                limits.Remove(key); // any request still in flight belongs to an abandoned poll
            }
        }
    }
}
