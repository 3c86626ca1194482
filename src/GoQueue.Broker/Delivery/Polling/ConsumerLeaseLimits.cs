using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;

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

    /// <summary>The longest time between two polls of an idle consumer.</summary>
    private static readonly TimeSpan IdleGap = TimeSpan.FromSeconds(1);

    private readonly UnresponsivePartitions silent = new(time);
    private readonly Dictionary<(GroupId Group, string Consumer), ConsumerLeaseLimit> limits = []; // also its own lock
    private (long Version, ClusterLeader[] Leaders) known = (-1, []); // guarded by the dictionary above
    private long sweptAt;

    /// <summary>Returns the consumer's refreshed limit, or null if a single leader can enforce it.</summary>
    /// <param name="query">Returns a node's count, or null without a response. If null, the operation of format level 2 is used.</param>
    public async ValueTask<ConsumerLeaseLimit?> EnterAsync(
        GroupId group,
        string consumer,
        int limit,
        Func<NodeId, Task<int?>>? query = null
    )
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

        await TaskWaiting.AllAsync(
            leaders.Select(leader =>
                RefreshCountAsync(consumerLeaseLimit, leader, () => CountAsync(leader, new LeasedQuery(group, consumer), query))
            )
        );
        return consumerLeaseLimit;
    }

    /// <summary>Records that a poll has ended without messages.</summary>
    public void MarkIdle(GroupId group, string consumer, ConsumerLeaseLimit limit)
    {
        lock (limits)
        {
            limits.TryAdd((group, consumer), limit); // a long poll can outlast its entry
            limit.MarkIdle(time.GetTimestamp());
        }
    }

    /// <summary>
    /// Returns the known counts of a consumer that polls again directly after an empty poll and is far from its limit; otherwise null. Only
    /// a concurrent poll on another node can have added to them.
    /// </summary>
    public ConsumerLeaseLimit? TryResume(GroupId group, string consumer, int limit)
    {
        lock (limits)
        {
            return
                limits.TryGetValue((group, consumer), out ConsumerLeaseLimit? known)
                && time.GetElapsedTime(known.UsedAt) < IdleGap
                && known.IsIdleBelow(limit)
                ? known
                : null;
        }
    }

    /// <summary>
    /// Returns the counts of a consumer whose poll has acknowledged all of its known leases; otherwise null. Only a poll on another node
    /// can have added to them.
    /// </summary>
    public ConsumerLeaseLimit? TryResumeAfterSettling(GroupId group, string consumer, int limit, long acknowledged)
    {
        lock (limits)
        {
            return
                limits.TryGetValue((group, consumer), out ConsumerLeaseLimit? counts)
                && counts.TryBeginAfterSettling(limit, acknowledged, time.GetTimestamp())
                ? counts
                : null;
        }
    }

    /// <summary>
    /// Updates the count of one leader. Without a response, the last known count stays. A leader that failed recently may be reachable
    /// again and may have leased messages through another node, so the poll still queries it, with a short timeout.
    /// </summary>
    private async Task RefreshCountAsync(ConsumerLeaseLimit limit, ClusterLeader leader, Func<Task<int?>> query)
    {
        long before = limit.TotalLeasedFrom(leader.Node);
        Task<int?> counting = query();
        int? count;
        try
        {
            count = await (
                silent.Contains(leader.Partition) ? counting.WithinAsync(PollBudget.Unresponsive, time, CancellationToken.None) : counting
            );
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
    private async Task<int?> CountAsync(ClusterLeader leader, LeasedQuery operation, Func<NodeId, Task<int?>>? query)
    {
        int? count;
        if (query is null)
        {
            using OperationReply reply = await routes.OperateAsync(leader.Partition, operation.ToOperation(), CancellationToken.None);
            count = reply.Error.Code is ErrorCode.None or ErrorCode.MalformedRequest ? LeasedQuery.ReadReply(reply.Body.Span) ?? 0 : null;
        }
        else
        {
            count = await query(leader.Node);
        }

        if (count is null)
        {
            silent.Add(leader.Partition);
        }

        return count;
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
