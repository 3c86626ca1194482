using GoQueue.Broker.Registration;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;

namespace GoQueue.Broker.Health;

/// <summary>
/// Tracks this node's links to the other brokers. A link is missing while it is down or flapping. Times are the watchdog's. Thread-safe.
/// </summary>
internal sealed class LinkHistory(PeerLatency latency)
{
    /// <summary>The number of outages within <see cref="FlapWindow"/> from which a link is flapping.</summary>
    private const int FlapCount = 3;

    private static readonly TimeSpan FlapWindow = TimeSpan.FromMinutes(1);

    /// <summary>How long a flapping link must stay up. A repaired node then serves again within 15 s.</summary>
    private static readonly TimeSpan HoldDown = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();
    private readonly SortedDictionary<NodeId, Link> links = [];

    /// <summary>Longer than a reconnect, which makes three handshakes.</summary>
    private TimeSpan MissingAfter => latency.Extend(TimeSpan.FromSeconds(1), roundTrips: 12);

    public void LinkChanged(PeerLinkChange change, TimeSpan now)
    {
        lock (gate)
        {
            if (!links.TryGetValue(change.Peer, out Link? link))
            {
                links.Add(change.Peer, link = new Link());
            }

            link.Change(change.State, now, MissingAfter);
        }
    }

    /// <summary>Returns the nodes to which this node has had no link for at least the given time.</summary>
    public NodeList DownFor(TimeSpan duration, TimeSpan now)
    {
        lock (gate)
        {
            return NodeList.From(links.Where(link => now - link.Value.DownAt >= duration).Select(static link => link.Key));
        }
    }

    /// <summary>Returns the registrations to which the link is missing.</summary>
    /// <param name="wasStarved">This process has just been paused or starved, so it may have caused the past outages itself.</param>
    public List<(NodeId Node, BrokerEpoch Epoch)> FindMissing(MetadataImage image, TimeSpan now, bool wasStarved)
    {
        lock (gate)
        {
            List<(NodeId Node, Link Link)> known = [];
            foreach ((NodeId node, Link link) in links)
            {
                if (image.TryGetBroker(node, out BrokerImage? broker))
                {
                    link.Forget(broker.Epoch, now, wasStarved);
                    known.Add((node, link));
                }
            }

            // If most links flap, the cause is this node, which the others report, or an overload of the whole cluster.
            bool blamesPeers = known.Count(one => one.Link.IsFlapping(now)) <= known.Count / 2;
            return
            [
                .. known
                    .Where(one => now - one.Link.DownAt >= MissingAfter || (blamesPeers && one.Link.IsFlapping(now)))
                    .Select(static one => (one.Node, one.Link.Epoch)),
            ];
        }
    }

    private sealed class Link
    {
        private readonly List<TimeSpan> outageEnds = []; // the last FlapCount
        private bool wasSilent;

        public TimeSpan? DownAt { get; private set; }

        public BrokerEpoch Epoch { get; private set; } = BrokerEpoch.None;

        public bool IsFlapping(TimeSpan now) =>
            outageEnds.Count == FlapCount && outageEnds[^1] - outageEnds[0] < FlapWindow && now - outageEnds[^1] < HoldDown;

        public void Change(PeerLinkState state, TimeSpan now, TimeSpan shortestOutage)
        {
            if (state != PeerLinkState.Up)
            {
                DownAt ??= now;
                wasSilent |= state == PeerLinkState.Silent;
                return;
            }

            if (wasSilent || now - DownAt >= shortestOutage)
            {
                outageEnds.Add(now);
                outageEnds.RemoveRange(0, Math.Max(0, outageEnds.Count - FlapCount));
            }

            DownAt = null;
            wasSilent = false;
        }

        /// <summary>Drops the outages that say nothing about the network. A new registration shows that they were restarts.</summary>
        public void Forget(BrokerEpoch epoch, TimeSpan now, bool wasStarved)
        {
            if ((epoch != Epoch && !Epoch.IsNone) || wasStarved)
            {
                outageEnds.Clear();
            }

            if (epoch != Epoch && DownAt is not null)
            {
                DownAt = now;
            }

            Epoch = epoch;
        }
    }
}
