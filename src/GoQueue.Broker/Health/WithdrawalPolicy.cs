using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Broker.Health;

/// <summary>Decides whether a node with a stalled disk gives up its partitions (docs/adr/0071). Pure.</summary>
internal static class WithdrawalPolicy
{
    /// <summary>How many times faster another disk must be. When all disks are slow, moving the leaders only adds work.</summary>
    private const int Margin = 4;

    /// <summary>Returns true if a majority of the voters, and of the brokers that respond, has clearly faster disks.</summary>
    /// <param name="latency">The latency that this node's disk has at least.</param>
    /// <param name="peers">The current conditions of the other nodes that respond.</param>
    public static bool HasHealthierMajority(
        TimeSpan latency,
        IReadOnlyDictionary<NodeId, NodeCondition> peers,
        MetadataImage image,
        QuorumStatus quorum
    )
    {
        NodeId[] voters =
        [
            .. quorum.Members.Where(static member => member.Role == QuorumRole.Voter).Select(static member => member.Member.Node),
        ];
        int responding = 1 + image.Brokers.Count(broker => peers.ContainsKey(broker.Node));
        return image.Brokers.Count(broker => IsHealthier(broker.Node)) > responding / 2 && voters.Count(IsHealthier) > voters.Length / 2;

        bool IsHealthier(NodeId node) =>
            peers.TryGetValue(node, out NodeCondition? peer)
            && !peer.IsWithdrawn
            && !peer.IsDiskHung
            && peer.DiskLatency <= latency / Margin;
    }
}
