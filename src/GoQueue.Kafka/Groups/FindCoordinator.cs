using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Topics;

namespace GoQueue.Kafka.Groups;

/// <remarks>
/// For a group, returns this node, because every node forwards requests to the actual coordinator. A transactional ID always maps to the
/// same node.
/// </remarks>
internal sealed partial class FindCoordinatorRequest
{
    private const byte Transactions = 1;

    public void Write(ResponseWriter to, ClusterNodes nodes)
    {
        ReachableNode? node = NodeFor(Key, nodes);
        new FindCoordinatorResponse
        {
            Error = node is null ? KafkaError.CoordinatorNotAvailable : KafkaError.None,
            Node = node?.Number ?? -1,
            Host = node?.At.Host ?? string.Empty,
            Port = node?.At.Port ?? -1,
            Coordinators = Array.ConvertAll(Keys, key => Show(key, NodeFor(key, nodes))),
        }.Write(to);
    }

    private ReachableNode? NodeFor(string key, ClusterNodes nodes) => Kind == Transactions ? nodes.CoordinatorOf(key) : nodes.Self();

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
