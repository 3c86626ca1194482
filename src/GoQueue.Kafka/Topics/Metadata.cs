using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

internal sealed class MetadataApi(IKafkaBroker broker, IKafkaClient client, ClusterNodes nodes, TimeProvider time)
{
    public async ValueTask HandleAsync(MetadataRequest request, ResponseWriter to, ClientNames names)
    {
        bool isAboutAll = request.Topics is null || (request.Topics.Length == 0 && to.Version == 0);
        List<Lookup> lookups = await FindAsync(request, names);
        IReadOnlyList<ReachableNode> reachable = nodes.ReachableOrLeading();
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
            ClusterRights = names.AuthorizedOperations(request.WithClusterRights, ResourceKind.Cluster),
            Controller = nodes.Controller(reachable),
            Topics = isAboutAll
                ? [.. names.ListedTopics().Select(topic => Show(topic, names, reachable, request.WithTopicRights))]
                : [.. lookups.Select(lookup => Show(lookup, names, reachable, request.WithTopicRights))],
        }.Write(to);
    }

    /// <summary>Resolves the requested topics, and creates the missing ones if both the client and the broker allow it.</summary>
    private async ValueTask<List<Lookup>> FindAsync(MetadataRequest request, ClientNames names)
    {
        using AutoTopicCreation creation = new(broker, client, time);
        List<Lookup> lookups = [];

        // Each duplicate would add all its partitions to the response again.
        foreach (
            MetadataRequest.Topic asked in (request.Topics ?? []).DistinctBy(static asked =>
                asked.Name is { Length: > 0 } ? (asked.Name, Guid.Empty) : (null, asked.Id)
            )
        )
        {
            KafkaError error = names.Find(asked.Name, asked.Id, AccessActions.Describe, out TopicImage? topic);
            if (error == KafkaError.UnknownTopicOrPartition && broker.Image.Role.Unrestored is not null)
            {
                error = KafkaError.LeaderNotAvailable;
            }
            else if (error == KafkaError.UnknownTopicOrPartition && request.MayCreate && broker.AutoCreatesTopics)
            {
                error = await creation.CreateAsync(names.ToInternal(asked.Name!));
                error = error == KafkaError.None ? names.Find(asked.Name!, AccessActions.Describe, out topic) : error;
            }

            lookups.Add(new Lookup(asked, error, topic));
        }

        return lookups;
    }

    private MetadataResponse.Topic Show(Lookup lookup, ClientNames names, IReadOnlyList<ReachableNode> reachable, bool withOperations) =>
        lookup.Topic is { } topic
            ? Show(topic, names, reachable, withOperations)
            : new MetadataResponse.Topic
            {
                Error = lookup.Error,
                Name = lookup.Requested.Name,
                Id = lookup.Requested.Id,
            };

    private MetadataResponse.Topic Show(TopicImage topic, ClientNames names, IReadOnlyList<ReachableNode> reachable, bool withOperations) =>
        new()
        {
            Name = names.ToExternal(topic.Name),
            Id = topic.Id.Value,
            Rights = names.AuthorizedOperations(withOperations, ResourceKind.Topic, topic.Name),
            Partitions = [.. topic.Partitions.Select(partition => Show(partition, reachable))],
        };

    private MetadataResponse.Partition Show(PartitionImage partition, IReadOnlyList<ReachableNode> reachable)
    {
        int leader = nodes.LeaderOf(partition, reachable);
        return new MetadataResponse.Partition
        {
            Error = leader >= 0 ? KafkaError.None : KafkaError.LeaderNotAvailable,
            Index = partition.Index.Value,
            Leader = leader,
            LeaderEpoch = partition.LeaderEpoch.Value,
            Replicas = nodes.NumbersOf(partition.Replicas),
            InSync = nodes.NumbersOf(partition.InSync),
            Offline = nodes.OfflineReplicasOf(partition),
        };
    }

    private readonly record struct Lookup(MetadataRequest.Topic Requested, KafkaError Error, TopicImage? Topic);
}
