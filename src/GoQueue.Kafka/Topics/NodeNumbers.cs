using System.Globalization;
using GoQueue.Core;
using GoQueue.Metadata.Brokers;

namespace GoQueue.Kafka.Topics;

/// <summary>
/// Maps node names to numeric Kafka broker IDs: the name's numeric suffix (<c>broker-2</c> is 2), or else a hash of the name. The IDs
/// depend only on the names, so all nodes agree without stored state.
/// </summary>
internal sealed class NodeNumbers
{
    private const int MaxDigits = 9;
    private const int FirstHashedId = 1_000_000_000;

    private readonly Dictionary<NodeId, int> byNode = [];
    private readonly Dictionary<int, NodeId> byNumber = [];

    /// <param name="brokers">In order of node ids.</param>
    public NodeNumbers(IReadOnlyList<BrokerImage> brokers)
    {
        Brokers = brokers;
        foreach (BrokerImage broker in brokers)
        {
            string name = broker.Node.Value;
            int number =
                NumberAtEnd(name) is { } own && !byNumber.ContainsKey(own)
                    ? own
                    : FirstHashedId + (int)(Murmur3.Hash(System.Text.Encoding.UTF8.GetBytes(name)) % FirstHashedId);
            while (!byNumber.TryAdd(number, broker.Node))
            {
                number++;
            }

            byNode.Add(broker.Node, number);
        }
    }

    /// <summary>The brokers from which the mapping was built.</summary>
    public IReadOnlyList<BrokerImage> Brokers { get; }

    /// <summary>Returns a node's broker ID, or -1 if it is not registered.</summary>
    public int Of(NodeId? node) => node is { } known && byNode.TryGetValue(known, out int number) ? number : -1;

    public NodeId? Find(int number) => byNumber.TryGetValue(number, out NodeId node) ? node : null;

    private static int? NumberAtEnd(string name)
    {
        int start = name.Length;
        while (start > 0 && char.IsAsciiDigit(name[start - 1]))
        {
            start--;
        }

        return name.Length - start is > 0 and <= MaxDigits
            ? int.Parse(name.AsSpan(start), NumberStyles.None, CultureInfo.InvariantCulture)
            : null;
    }
}
