using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Topics;

namespace GoQueue.Kafka.Groups;

/// <remarks>
/// Clients expect every node to name the same coordinator for a key. Any node can serve the requests, because it forwards them.
/// </remarks>
internal sealed partial class FindCoordinatorRequest
{
    public void Write(ResponseWriter to, ClusterNodes nodes)
    {
        ReachableNode? node = nodes.CoordinatorOf(Key);
        new FindCoordinatorResponse
        {
            Error = node is null ? KafkaError.CoordinatorNotAvailable : KafkaError.None,
            Node = node?.Number ?? -1,
            Host = node?.At.Host ?? string.Empty,
            Port = node?.At.Port ?? -1,
            Coordinators = Array.ConvertAll(Keys, key => Show(key, nodes.CoordinatorOf(key))),
        }.Write(to);
    }

    private static FindCoordinatorResponse.Coordinator Show(string key, ReachableNode? node) =>
        new()
        {
            Key = key,
            Node = node?.Number ?? -1,
            Host = node?.At.Host ?? string.Empty,
            Port = node?.At.Port ?? -1,
            Error = node is null ? KafkaError.CoordinatorNotAvailable : KafkaError.None,
        };
}
