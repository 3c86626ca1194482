using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Delivery.Polling;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Positions;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery.Backlogs;

/// <summary>
/// Counts the lag in partitions where a group has no committed offset. The leader of such a partition may not know that the group reads
/// the topic, so exactly one other node reports it: the leader of partition 0 if members subscribe to the topic, otherwise the leader of
/// the first partition that has a committed offset. Not thread-safe.
/// </summary>
internal sealed class UnreadLag(IPartitionRoutes routes, GroupPositions positions)
{
    private const int MaxConcurrentQueries = 64;

    /// <summary>Topics in which the group had an offset in every partition. They are skipped until partitions are added.</summary>
    private HashSet<(GroupId Group, TopicId Topic, int Partitions)> complete = [];

    /// <param name="read">The partitions led by this node in which a group has a committed offset.</param>
    public async Task<List<(string Group, string Topic, long Messages)>> CountAsync(
        MetadataImage image,
        List<(GroupId Group, TopicPartition Partition)> read,
        CancellationToken cancellationToken
    )
    {
        ILookup<(GroupId Group, TopicId Topic), PartitionIndex> local = read.ToLookup(
            static one => (one.Group, one.Partition.Topic),
            static one => one.Partition.Partition
        );
        IEnumerable<(GroupId Group, TopicId Topic)> subscribed = image.Groups.SelectMany(group =>
            GroupSubscriptions.TopicsOf(image, group).Select(topic => (group.Id, topic.Id))
        );
        List<(string, string, long)> lags = [];
        HashSet<(GroupId, TopicId, int)> stillComplete = [];
        foreach ((GroupId groupId, TopicId topicId) in subscribed.Union(local.Select(static one => one.Key)))
        {
            if (!image.TryGetGroup(groupId, out GroupImage? group) || !image.TryGetTopic(topicId, out TopicImage? topic))
            {
                continue;
            }

            (GroupId, TopicId, int) key = (groupId, topicId, topic.Partitions.Count);
            (long? messages, bool isComplete) = complete.Contains(key)
                ? (null, true)
                : await CountAsync(group, topic, [.. local[(groupId, topicId)]], cancellationToken);
            if (isComplete)
            {
                stillComplete.Add(key);
            }

            if (messages is { } lag)
            {
                lags.Add((group.Name, topic.Name, lag));
            }
        }

        complete = stillComplete;
        return lags;
    }

    /// <summary>The count is null when another node reports it.</summary>
    private async Task<(long? Messages, bool IsComplete)> CountAsync(
        GroupImage group,
        TopicImage topic,
        HashSet<PartitionIndex> local,
        CancellationToken cancellationToken
    )
    {
        bool isSubscribed = group.Declares(topic.Name) || group.Topics.Any(one => one.Id == topic.Id);
        if (isSubscribed && !routes.LeadsHere(new TopicPartition(topic.Id, new PartitionIndex(0))))
        {
            return (null, false);
        }

        int firstLocal = isSubscribed ? 0 : local.Min(static index => index.Value);
        int withOffset = local.Count;
        long messages = 0;
        bool isReportedElsewhere = false;
        IEnumerable<PartitionImage> others = topic.Partitions.Where(one => !local.Contains(one.Index) && one.Leader is not null);
        foreach (PartitionImage[] some in others.Chunk(MaxConcurrentQueries))
        {
            PositionReply?[] replies = new PositionReply?[some.Length];
            await TaskWaiting.AllAsync(
                some.Select(
                    async (partition, i) =>
                    {
                        TopicPartition id = new(topic.Id, partition.Index);
                        Result<PositionReply> reply = await positions.DescribeAsync(group.Id, id, cancellationToken);
                        replies[i] = reply.IsOk ? reply.Value : null;
                    }
                )
            );
            foreach ((PartitionImage partition, PositionReply? reply) in some.Zip(replies))
            {
                if (reply is { Committed.IsNone: false })
                {
                    isReportedElsewhere |= partition.Index.Value < firstLocal;
                    withOffset++;
                }
                else if (isReportedElsewhere)
                {
                    return (null, false);
                }
                else if (GroupPosition.StartOf(group, topic, partition.Index) == GroupStart.Earliest)
                {
                    messages += await Backlog.WithoutExpiredAsync(
                        routes,
                        new TopicPartition(topic.Id, partition.Index),
                        group.Id,
                        reply?.Lag ?? 0,
                        cancellationToken
                    );
                }
            }
        }

        return (isReportedElsewhere ? null : messages, withOffset == topic.Partitions.Count);
    }
}
