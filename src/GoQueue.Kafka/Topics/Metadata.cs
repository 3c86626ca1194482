using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

internal sealed class MetadataApi(IKafkaBroker broker, ClusterNodes nodes)
{
    public void Write(MetadataRequest request, ResponseWriter to, ClientNames names)
    {
        IReadOnlyList<ReachableNode> reachable = nodes.Reachable();
        bool isAboutAll = request.Topics is null || (request.Topics.Length == 0 && to.Version == 0);
        new MetadataResponse
        {
            Nodes =
            [
                .. reachable.Select(static node => new MetadataResponse.Node
                {
                    Number = node.Number,
                    Host = node.At.Host,
                    Port = node.At.Port,
                    Rack = node.Rack,
                }),
            ],
            Cluster = broker.Image.ClusterId,
            Controller = nodes.Controller(reachable),
            Topics = isAboutAll
                ? [.. names.Topics().Select(topic => Show(topic, names, reachable))]
                :
                [
                    .. request
                        .Topics!.DistinctBy(static asked => (asked.Name, asked.Id)) // each duplicate would add all its partitions again
                        .Select(asked => Find(asked, names, reachable)),
                ],
        }.Write(to);
    }

    private MetadataResponse.Topic Find(in MetadataRequest.Topic asked, ClientNames names, IReadOnlyList<ReachableNode> reachable)
    {
        KafkaError error = names.Find(asked.Name, asked.Id, AccessActions.Describe, out TopicImage? topic);
        return error == KafkaError.None
            ? Show(topic!, names, reachable)
            : new MetadataResponse.Topic
            {
                Error = error,
                Name = topic is null ? asked.Name : names.ToExternal(topic.Name),
                Id = topic?.Id.Value ?? asked.Id,
            };
    }

    private MetadataResponse.Topic Show(TopicImage topic, ClientNames names, IReadOnlyList<ReachableNode> reachable) =>
        new()
        {
            Name = names.ToExternal(topic.Name),
            Id = topic.Id.Value,
            Partitions = [.. topic.Partitions.Select(partition => Show(partition, reachable))],
        };

    private MetadataResponse.Partition Show(PartitionImage partition, IReadOnlyList<ReachableNode> reachable)
    {
        int leader = nodes.NumberOf(partition.Leader);
        bool isReachable = reachable.Any(node => node.Number == leader);
        return new MetadataResponse.Partition
        {
            Error = isReachable ? KafkaError.None : KafkaError.LeaderNotAvailable,
            Index = partition.Index.Value,
            Leader = isReachable ? leader : -1,
            LeaderEpoch = partition.LeaderEpoch.Value,
            Replicas = nodes.NumbersOf(partition.Replicas),
            InSync = nodes.NumbersOf(partition.InSync),
            Offline = nodes.NumbersOf(
                partition.Replicas.Where(node => !broker.Image.TryGetBroker(node, out BrokerImage? one) || one.IsFenced)
            ),
        };
    }
}
