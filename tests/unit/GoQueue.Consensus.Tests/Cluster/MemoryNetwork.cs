using GoQueue.Core;
using GoQueue.Core.Peers;

namespace GoQueue.Consensus.Tests.Cluster;

/// <summary>Joins transports in one process. Cuts drop messages silently.</summary>
internal sealed class MemoryNetwork
{
    private readonly Lock gate = new();
    private readonly Dictionary<NodeId, MemoryTransport> nodes = [];
    private readonly HashSet<(NodeId From, NodeId To)> cuts = [];
    private readonly HashSet<NodeId> silent = [];

    /// <summary>The time that a message takes in one direction.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>If set, only the messages to this node are delayed.</summary>
    public NodeId? SlowNode { get; set; }

    public TimeSpan DelayTo(NodeId node) => (SlowNode ?? node) == node ? Delay : TimeSpan.Zero;

    public MemoryTransport Join(NodeId node, Guid incarnation)
    {
        MemoryTransport joined = new(this, node, incarnation);
        lock (gate)
        {
            foreach (MemoryTransport other in nodes.Values.Where(other => other.Self != node))
            {
                other.Post(() => other.Tell(new PeerLinkChange(node, incarnation, PeerLinkState.Up)));
            }

            nodes[node] = joined;
        }

        return joined;
    }

    /// <summary>The process went away: the others see their connections break, unless it goes silently.</summary>
    public void Leave(MemoryTransport transport, bool isSeen)
    {
        List<MemoryTransport> others;
        lock (gate)
        {
            if (nodes.GetValueOrDefault(transport.Self) == transport)
            {
                nodes.Remove(transport.Self);
            }

            others = [.. nodes.Values];
        }

        transport.Stop();
        if (isSeen)
        {
            foreach (MemoryTransport other in others)
            {
                other.Post(() => other.Tell(new PeerLinkChange(transport.Self, transport.Incarnation, PeerLinkState.Closed)));
                other.Post(() => other.Tell(new PeerLinkChange(transport.Self, transport.Incarnation, PeerLinkState.Refused)));
            }
        }
    }

    public void Cut(NodeId one, NodeId other)
    {
        lock (gate)
        {
            cuts.Add((one, other));
            cuts.Add((other, one));
        }
    }

    /// <summary>Its connections stay, and nothing comes out of them or is taken in: as a process that hangs.</summary>
    public void Silence(NodeId node)
    {
        lock (gate)
        {
            silent.Add(node);
        }
    }

    public bool IsSilent(NodeId one, NodeId other)
    {
        lock (gate)
        {
            return silent.Contains(one) || silent.Contains(other);
        }
    }

    public void Heal()
    {
        lock (gate)
        {
            cuts.Clear();
            silent.Clear();
        }
    }

    /// <summary>Null when nobody can be reached there.</summary>
    public MemoryTransport? Find(NodeId from, NodeId to)
    {
        lock (gate)
        {
            return cuts.Contains((from, to)) ? null : nodes.GetValueOrDefault(to);
        }
    }
}
