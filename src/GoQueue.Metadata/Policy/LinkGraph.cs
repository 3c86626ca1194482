using GoQueue.Core;
using GoQueue.Metadata.Brokers;

namespace GoQueue.Metadata.Policy;

/// <summary>The links that one running broker misses, each with the registration that it cannot reach.</summary>
public sealed record LinkReport(NodeId Node, IReadOnlyList<(NodeId Node, BrokerEpoch Epoch)> Missing);

/// <summary>The missing links between brokers, as far as one node knows them. A link is missing if either end reports it. Immutable.</summary>
public sealed class LinkGraph
{
    /// <summary>Limits the search for a core. The first result is the greedy one, and seven nodes need far fewer steps.</summary>
    private const int MaxSteps = 1000;

    private readonly SortedDictionary<NodeId, NodeList> missing = [];

    public LinkGraph(MetadataImage image, IReadOnlyList<LinkReport> reports)
    {
        Reporters = NodeList.From(reports.Select(static report => report.Node).Distinct().Order());
        foreach (LinkReport report in reports)
        {
            foreach ((NodeId node, BrokerEpoch epoch) in report.Missing)
            {
                if (node != report.Node && image.TryGetBroker(node, out BrokerImage? broker) && broker.Epoch == epoch)
                {
                    missing[node] = MissingOf(node).With(report.Node);
                    missing[report.Node] = MissingOf(report.Node).With(node);
                }
            }
        }
    }

    /// <summary>The nodes that are known to run, because they have reported directly or through another node.</summary>
    public NodeList Reporters { get; }

    public bool IsComplete => missing.Count == 0;

    public NodeList MissingOf(NodeId node) => missing.GetValueOrDefault(node, NodeList.Empty);

    /// <summary>Returns the heaviest acceptable set of nodes that all have links to each other, or null if there is none.</summary>
    /// <param name="isAcceptable">Must hold for a set if it holds for a part of it.</param>
    public NodeList? FindCore(NodeList nodes, Func<NodeId, long> weigh, Func<NodeList, bool> isAcceptable)
    {
        NodeList? best = null;
        int steps = 0;
        Search(nodes);
        return best;

        // The node with the most missing links is either outside the core, or all nodes that it misses are.
        void Search(NodeList left)
        {
            if (++steps > MaxSteps || !isAcceptable(left) || left.Sum(weigh) <= best?.Sum(weigh))
            {
                return;
            }

            NodeId worst = left.MaxBy(node => MissingOf(node).Count(left.Contains));
            if (!MissingOf(worst).Any(left.Contains))
            {
                best = left;
                return;
            }

            Search(left.Without(worst));
            Search(left.Without(MissingOf(worst)));
        }
    }
}
