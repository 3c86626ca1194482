using System.Text;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;

namespace GoQueue.Broker.Registration;

/// <summary>
/// Selects a group's coordinator by rendezvous hashing over the live brokers. When a broker leaves, only its groups move, and no election
/// is needed.
/// </summary>
internal sealed class Coordinators(NodeId self)
{
    private Live live = new([], []);

    /// <summary>
    /// Returns the group's coordinator. Falls back to this node if no broker may lead, as on a standalone node or the last one to stop.
    /// </summary>
    public NodeId Of(MetadataImage image, string group)
    {
        Live known = live;
        if (!ReferenceEquals(known.Brokers, image.Brokers))
        {
            live = known = new Live(image.Brokers, [.. image.Brokers.Where(broker => broker.MayLead).Select(broker => broker.Node)]);
        }

        NodeId best = self;
        uint highest = 0;
        bool isFirst = true;
        foreach (NodeId node in known.Nodes)
        {
            uint weight = Weigh(node, group);
            if (isFirst || weight > highest)
            {
                (best, highest, isFirst) = (node, weight, false);
            }
        }

        return best;
    }

    private static uint Weigh(NodeId node, string group)
    {
        Span<byte> bytes = stackalloc byte[node.Value.Length + 1 + group.Length];
        Encoding.ASCII.GetBytes(node.Value, bytes);
        bytes[node.Value.Length] = (byte)'/';
        Encoding.ASCII.GetBytes(group, bytes[(node.Value.Length + 1)..]);
        return Murmur3.Hash(bytes);
    }

    private sealed record Live(IReadOnlyList<BrokerImage> Brokers, NodeId[] Nodes);
}
