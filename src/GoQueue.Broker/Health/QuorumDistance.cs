using GoQueue.Core;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Broker.Health;

/// <summary>
/// Finds the voters that would be much faster controllers than this node (docs/adr/0099). A node's distance is its round trip to a
/// majority of the voters. One thread updates, and any thread may read.
/// </summary>
internal sealed class QuorumDistance(NodeId self)
{
    /// <summary>How many times closer another voter must be. When all links are slow, another controller would be no faster.</summary>
    private const int Margin = 4;

    /// <summary>The number of consecutive updates that must agree. An overload delays only some of the calls.</summary>
    private const int Confirmations = 6;

    private static readonly TimeSpan Far = TimeSpan.FromMilliseconds(100);

    private volatile NodeList closer = NodeList.Empty;
    private int confirmed;

    public NodeList Closer => closer;

    /// <summary>Returns whether this node is a controller that may be far, or a voter whose controller is far.</summary>
    public bool MustMeasure(QuorumStatus quorum, IReadOnlyDictionary<NodeId, NodeCondition> peers) =>
        quorum.Leader == self
            ? quorum.RoundTrip >= Far / 2
            : quorum.Leader is { } leader && peers.GetValueOrDefault(leader)?.Distance >= Far && Voters(quorum).Contains(self);

    /// <summary>Returns this node's distance, or null if too few voters have responded recently.</summary>
    public TimeSpan? Update(QuorumStatus quorum, Func<NodeId, TimeSpan?> roundTripTo, IReadOnlyDictionary<NodeId, NodeCondition> peers)
    {
        NodeList voters = Voters(quorum);
        TimeSpan? own = voters
            .Select(voter => voter == self ? TimeSpan.Zero : roundTripTo(voter))
            .Where(static roundTrip => roundTrip is not null)
            .Order()
            .ElementAtOrDefault(voters.Count / 2);
        NodeList found = voters.Where(voter => own >= Far && peers.GetValueOrDefault(voter)?.Distance <= own / Margin);
        confirmed = found.Count == 0 || quorum.Leader != self ? 0 : confirmed + 1;
        closer = confirmed >= Confirmations ? found : NodeList.Empty;
        return own;
    }

    private static NodeList Voters(QuorumStatus quorum) =>
        NodeList.From(quorum.Members.Where(static member => member.Role == QuorumRole.Voter).Select(static member => member.Member.Node));
}
