using System.Globalization;
using System.Text;
using GoQueue.Core;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

/// <summary>A node that Kafka clients can connect to.</summary>
/// <param name="IsFenced">The node has stopped sending heartbeats.</param>
internal readonly record struct ReachableNode(int Number, Endpoint At, string? Rack, bool IsFenced);

/// <summary>The cluster's nodes as presented to the clients of one Kafka listener. Thread-safe.</summary>
internal sealed class ClusterNodes(IKafkaBroker broker, bool isExternal)
{
    private volatile NodeNumbers numbers = new([]);
    private volatile FencedLeaders fencedLeaders = new(-1, []);

    private NodeNumbers Numbers
    {
        get
        {
            IReadOnlyList<BrokerImage> brokers = broker.Image.Brokers;
            NodeNumbers known = numbers;
            if (!ReferenceEquals(known.Brokers, brokers))
            {
                numbers = known = new NodeNumbers(brokers);
            }

            return known;
        }
    }

    /// <summary>Returns a node's address, or null if the node lacks this listener.</summary>
    public Endpoint? AddressOf(BrokerImage node) => isExternal ? node.Endpoints.KafkaExternal : node.Endpoints.Kafka;

    /// <summary>Returns the reachable nodes, including this node even if it is fenced.</summary>
    /// <param name="withFenced">Whether to include other fenced nodes.</param>
    public IReadOnlyList<ReachableNode> Reachable(bool withFenced = false)
    {
        NodeNumbers known = Numbers;
        List<ReachableNode> reachable = [];
        foreach (BrokerImage node in known.Brokers)
        {
            bool isFenced = node.IsFenced && node.Node != broker.Self;
            if ((withFenced || !isFenced) && AddressOf(node) is { } address)
            {
                reachable.Add(new ReachableNode(known.Of(node.Node), address, node.Rack, isFenced));
            }
        }

        return reachable;
    }

    /// <summary>Also returns the fenced nodes that lead a partition, because clients may still reach a node that its peers cannot.</summary>
    public IReadOnlyList<ReachableNode> ReachableOrLeading()
    {
        MetadataImage image = broker.Image;
        FencedLeaders known = fencedLeaders;
        if (known.Version != image.Version)
        {
            IEnumerable<int> leading =
                from node in image.Brokers
                where node.IsFenced && image.TopicsOn(node.Node).Any(topic => topic.Partitions.Any(one => one.Leader == node.Node))
                select NumberOf(node.Node);
            known = new FencedLeaders(image.Version, [.. leading]);
            fencedLeaders = known;
        }

        return [.. Reachable(withFenced: true).Where(node => !node.IsFenced || known.Numbers.Contains(node.Number))];
    }

    /// <summary>
    /// Returns the node to advertise as the controller. Any live node forwards controller requests, so this node is preferred: it is known
    /// to be up.
    /// </summary>
    public int Controller(IReadOnlyList<ReachableNode> reachable)
    {
        int self = Numbers.Of(broker.Self);
        return reachable.Any(node => node.Number == self) ? self
            : reachable.Count > 0 ? reachable[0].Number
            : -1;
    }

    /// <summary>Returns this node, or null until it is registered.</summary>
    public ReachableNode? Self()
    {
        int self = Numbers.Of(broker.Self);
        foreach (ReachableNode node in Reachable())
        {
            if (node.Number == self)
            {
                return node;
            }
        }

        return null;
    }

    /// <summary>
    /// Returns the coordinator of a group or transactional ID. All nodes must agree, because each node lists only the transactions that it
    /// coordinates. A fenced node therefore names another node if it can, as its peers do.
    /// </summary>
    public ReachableNode? CoordinatorOf(string key)
    {
        ReachableNode? best = null;
        uint highest = 0;
        IReadOnlyList<ReachableNode> reachable = Reachable();
        bool skipsSelf = reachable.Count > 1 && broker.Image.TryGetBroker(broker.Self, out BrokerImage? self) && self.IsFenced;
        foreach (ReachableNode node in reachable.Where(node => !skipsSelf || node.Number != NumberOf(broker.Self)))
        {
            uint weight = Murmur3.Hash(Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{node.Number}/{key}")));
            if (best is null || weight > highest)
            {
                (best, highest) = (node, weight);
            }
        }

        return best;
    }

    /// <summary>Returns the leader's broker id, or -1 if clients cannot reach a leader.</summary>
    public int LeaderOf(PartitionImage partition, IReadOnlyList<ReachableNode> reachable) =>
        NumberOf(partition.Leader) is var leader && reachable.Any(node => node.Number == leader) ? leader : -1;

    public int[] OfflineReplicasOf(PartitionImage partition) =>
        NumbersOf(partition.Replicas.Where(node => !broker.Image.TryGetBroker(node, out BrokerImage? one) || one.IsFenced));

    public int NumberOf(NodeId? node) => Numbers.Of(node);

    public NodeId? Find(int number) => Numbers.Find(number);

    public int[] NumbersOf(NodeList nodes)
    {
        NodeNumbers known = Numbers;
        int[] list = new int[nodes.Count];
        for (int i = 0; i < list.Length; i++)
        {
            list[i] = known.Of(nodes[i]);
        }

        return list;
    }

    private sealed record FencedLeaders(long Version, int[] Numbers);
}
