using GoQueue.Broker.Planning;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

/// <summary>The common steps of the requests that Kafka's controller serves.</summary>
internal static class ControllerRequests
{
    /// <summary>Authorizes the request, and waits until this node's metadata is as current as a controller's.</summary>
    public static async ValueTask<KafkaError> BeginAsync(
        IKafkaBroker broker,
        IKafkaClient client,
        AccessActions action,
        CancellationToken cancellationToken
    ) =>
        client.Authorize(action, ResourceKind.Cluster) is not null ? KafkaError.ClusterAuthorizationFailed
        : await broker.Planner.CatchUpAsync(cancellationToken) is { } error ? error.Code.ToAdminError()
        : KafkaError.None;

    /// <summary>Resolves a topic and checks that it has the partition. The describe permission hides other tenants' topics.</summary>
    public static KafkaError FindPartition(this ClientNames names, string name, int index, out TopicImage? topic)
    {
        KafkaError error = names.Find(name, AccessActions.Describe, out topic);
        return topic is not null && (index < 0 || index >= topic.Partitions.Count) ? KafkaError.UnknownTopicOrPartition : error;
    }

    /// <summary>Applies a change that depends on a partition's state. A concurrent metadata change causes a retry.</summary>
    public static ValueTask<Error?> ChangePartitionAsync(
        this IKafkaBroker broker,
        TopicImage topic,
        int index,
        Func<AdminServices, PartitionImage, ValueTask<Error?>> change,
        CancellationToken cancellationToken
    ) =>
        broker.Planner.ApplyAsync(
            async services =>
                services.Image.TryGetTopic(topic.Id, out TopicImage? current)
                    ? await change(services, current.Partitions[index])
                    : new Error(ErrorCode.UnknownTopic, $"topic {topic.Name} was deleted"),
            static _ => null,
            cancellationToken
        );
}
