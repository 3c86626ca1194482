using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Grpc;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Protocols.Routing;

/// <summary>Reports the partitions that a list or count omits.</summary>
internal static class PartialResults
{
    /// <summary>Rejects a request for one topic that got none of its partitions, because its result would look like an empty topic.</summary>
    /// <exception cref="CallRejectedException">NotLeader.</exception>
    public static void RequireAny(TopicImage topic, IReadOnlyList<TopicPartition> unavailable) =>
        topic.CheckAnyIncluded(unavailable)?.OrThrowRpc();

    /// <summary>The topics keep their internal names until the response is sent.</summary>
    public static IEnumerable<V1.UnavailablePartition> ToWire(MetadataImage image, IEnumerable<TopicPartition> unavailable) =>
        from one in unavailable
        let topic = image.TryGetTopic(one.Topic, out TopicImage? found) ? found : null
        where topic is not null
        select new V1.UnavailablePartition { Topic = topic.Name, Partition = one.Partition.Value };
}
