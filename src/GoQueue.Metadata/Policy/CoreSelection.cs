using GoQueue.Core;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Metadata.Policy;

/// <summary>
/// Decides which running brokers the controller cuts off (docs/adr/0099). The core is the largest set of brokers that all have links to
/// each other and include a majority of the voters. Without a core, no broker is cut off. Uses monotonic time. Not thread-safe.
/// </summary>
public sealed class CoreSelection(NodeId self)
{
    /// <summary>The reports of one fault arrive within this time. The first one alone does not show which end is at fault.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(1.5);

    /// <summary>How long the links of a broker must be sound before the controller returns its leaderships.</summary>
    private static readonly TimeSpan Probation = TimeSpan.FromSeconds(30);

    private readonly SortedDictionary<NodeId, TimeSpan> outsideSince = [];
    private readonly SortedDictionary<NodeId, TimeSpan> cutOffAt = [];

    /// <summary>The other brokers that must be fenced, because they are outside the core.</summary>
    public NodeList CutOff { get; private set; } = NodeList.Empty;

    /// <summary>The voter that must become the controller, because this node is outside the core; otherwise null.</summary>
    public QuorumMember? Successor { get; private set; }

    public bool IsOnProbation(NodeId node, TimeSpan now) => cutOffAt.TryGetValue(node, out TimeSpan at) && now - at < Probation;

    /// <param name="heard">The brokers that send heartbeats to this controller and have not withdrawn.</param>
    /// <param name="full">The brokers whose disks are full. They do not count toward the size of a core.</param>
    public void Update(MetadataImage image, QuorumStatus quorum, LinkGraph links, NodeList heard, NodeList full, TimeSpan now)
    {
        // A broker without a link to this controller could serve under another one.
        NodeList running = heard.With(links.Reporters.Where(links.MissingOf(self).Contains));
        QuorumMemberStatus[] voters = [.. quorum.Members.Where(static member => member.Role == QuorumRole.Voter)];
        NodeList core = (links.IsComplete ? null : links.FindCore(running, Weigh, HasMajority)) ?? running;
        NodeList outside = running.Without(core);
        foreach (NodeId returned in outsideSince.Keys.Except(outside).ToArray())
        {
            outsideSince.Remove(returned);
        }

        NodeList settled = outside.Where(node =>
            (!outsideSince.TryAdd(node, now) && now - outsideSince[node] >= SettleTime) || IsFenced(node)
        );
        CutOff = settled.Without(self);
        Successor = settled.Contains(self) ? voters.FirstOrDefault(CanSucceed)?.Member : null;
        foreach (NodeId node in CutOff)
        {
            cutOffAt[node] = now;
        }

        bool IsFenced(NodeId node) => image.TryGetBroker(node, out BrokerImage? broker) && broker.IsFenced;

        // Among cores of equal size, the controller stays, and then as many other brokers as possible.
        long Weigh(NodeId node) => (full.Contains(node) ? 0 : 1L << 32) + (node == self ? 1 << 16 : 0) + (IsFenced(node) ? 1 : 2);

        bool HasMajority(NodeList nodes) =>
            voters.Count(voter => nodes.Contains(voter.Member.Node) && !full.Contains(voter.Member.Node)) > voters.Length / 2;

        bool CanSucceed(QuorumMemberStatus voter) =>
            voter.IsCaughtUp && core.Contains(voter.Member.Node) && !links.MissingOf(self).Contains(voter.Member.Node);
    }
}
