using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

/// <remarks>Lists the topics by name. The cursor of a response names the first partition that did not fit (KIP-966).</remarks>
internal sealed partial class DescribeTopicPartitionsRequest
{
    /// <summary>The default of Kafka's <c>max.request.partition.size.limit</c>.</summary>
    private const int MaxPartitionsPerResponse = 2000;

    public void Write(ResponseWriter to, ClientNames names, ClusterNodes nodes)
    {
        SortedSet<string> requested = new(
            Topics.Length > 0 ? Topics.Select(static topic => topic.Name) : names.Topics().Select(topic => names.ToExternal(topic.Name)),
            StringComparer.Ordinal
        );
        Cursor first = From ?? new() { Name = string.Empty };
        bool isValid = From is null || (first.Index >= 0 && (Topics.Length == 0 || requested.Contains(first.Name)));
        IReadOnlyList<ReachableNode> reachable = nodes.ReachableOrLeading();
        List<DescribeTopicPartitionsResponse.Topic> topics = [];
        DescribeTopicPartitionsResponse.Cursor? next = null;
        int left = Math.Clamp(MaxPartitions, 1, MaxPartitionsPerResponse);
        foreach (string name in requested.Where(name => !isValid || string.CompareOrdinal(name, first.Name) >= 0))
        {
            KafkaError error = names.Find(name, AccessActions.Describe, out TopicImage? topic);
            if (!isValid || topic is null)
            {
                topics.Add(new() { Error = isValid ? error : KafkaError.InvalidRequest, Name = name });
                continue;
            }

            int from = name == first.Name ? Math.Min(first.Index, topic.Partitions.Count) : 0;
            int count = Math.Min(left, topic.Partitions.Count - from);
            if (left > 0)
            {
                topics.Add(
                    new()
                    {
                        Name = name,
                        Id = topic.Id.Value,
                        Partitions = [.. topic.Partitions.Skip(from).Take(count).Select(partition => Show(partition, nodes, reachable))],
                        Rights = names.AuthorizedOperations(isRequested: true, ResourceKind.Topic, topic.Name),
                    }
                );
            }

            left -= count;
            if (from + count < topic.Partitions.Count)
            {
                next = new() { Name = name, Index = from + count };
                break;
            }
        }

        new DescribeTopicPartitionsResponse { Topics = [.. topics], Next = next }.Write(to);
    }

    private static DescribeTopicPartitionsResponse.Partition Show(
        PartitionImage partition,
        ClusterNodes nodes,
        IReadOnlyList<ReachableNode> reachable
    ) =>
        new()
        {
            Index = partition.Index.Value,
            Leader = nodes.LeaderOf(partition, reachable),
            LeaderEpoch = partition.LeaderEpoch.Value,
            Replicas = nodes.NumbersOf(partition.Replicas),
            InSync = nodes.NumbersOf(partition.InSync),
            Eligible = nodes.NumbersOf(partition.EligibleLeaders),
            LastKnown = partition is { IsOffline: true, LastKnownLeader: { } last } ? [nodes.NumberOf(last)] : [],
            Offline = nodes.OfflineReplicasOf(partition),
        };
}
