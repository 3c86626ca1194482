using GoQueue.Core;
using GoQueue.Metadata.Brokers;

namespace GoQueue.Metadata.Policy;

/// <summary>The replica and leader counts of the brokers that accept new replicas, used for placement and balancing.</summary>
internal sealed class BrokerLoads
{
    private readonly Dictionary<NodeId, int> indexes = [];
    private readonly int[] replicas;
    private readonly int[] leaders;

    private BrokerLoads(IReadOnlyList<BrokerImage> brokers)
    {
        Brokers = brokers;
        replicas = new int[brokers.Count];
        leaders = new int[brokers.Count];
        for (int i = 0; i < brokers.Count; i++)
        {
            indexes.Add(brokers[i].Node, i);
        }
    }

    /// <summary>The brokers, sorted by node id.</summary>
    public IReadOnlyList<BrokerImage> Brokers { get; }

    /// <param name="brokers">The brokers to include.</param>
    public static BrokerLoads Of(MetadataImage image, IEnumerable<BrokerImage> brokers)
    {
        BrokerLoads loads = new([.. brokers]);
        for (int i = 0; i < loads.Brokers.Count; i++)
        {
            (int Replicas, int Leaders) load = image.Registry.Totals.Loads.GetValueOrDefault(loads.Brokers[i].Node);
            loads.replicas[i] = load.Replicas;
            loads.leaders[i] = load.Leaders;
        }

        return loads;
    }

    public static BrokerLoads Empty(IReadOnlyList<BrokerImage> brokers) => new(brokers);

    public bool Counts(NodeId node) => indexes.ContainsKey(node);

    public int ReplicasOf(int place) => replicas[place];

    /// <summary>Returns the number of partitions for which the broker is the preferred leader.</summary>
    public int LeadersOf(int place) => leaders[place];

    public int IndexOf(NodeId node) => indexes[node];

    public void Add(NodeList target, int count)
    {
        for (int i = 0; i < target.Count; i++)
        {
            if (indexes.TryGetValue(target[i], out int place))
            {
                replicas[place] += count;
                leaders[place] += i == 0 ? count : 0;
            }
        }
    }
}
