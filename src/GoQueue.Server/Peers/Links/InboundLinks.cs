using GoQueue.Core;
using GoQueue.Server.Peers.Authentication;
using GoQueue.Server.Peers.Connections;
using GoQueue.Server.Peers.Protocol;

namespace GoQueue.Server.Peers.Links;

/// <summary>Tracks inbound links: at most one per node, from one process.</summary>
internal sealed class InboundLinks
{
    private readonly Lock gate = new();
    private readonly Dictionary<NodeId, Link> links = [];

    /// <summary>
    /// Admits a connection or returns the reason for rejection. A new link from the same process replaces the abandoned one. Another
    /// process is rejected while the first is connected: the connections of a process that has ended close or time out, so a lasting
    /// conflict is a duplicate node ID or a copy of the data directory.
    /// </summary>
    public (HandshakeRejectionReason Reason, string Detail) Admit(Hello hello, PeerConnection connection)
    {
        List<PeerConnection> replaced = [];
        lock (gate)
        {
            if (links.TryGetValue(hello.Sender.Node, out Link? current))
            {
                if (current.Sender.IsOtherProcess(hello.Sender))
                {
                    return (
                        HandshakeRejectionReason.SameNodeTwice,
                        $"two nodes with the same id {hello.Sender.Node}: a process with incarnation {current.Sender.Incarnation} is already connected, and "
                            + $"the caller is {hello.Sender.Incarnation}; give each node a unique --node-id"
                    );
                }

                if (current.Id != hello.Link)
                {
                    replaced.AddRange(current.Connections);
                    current = null;
                }
            }

            if (current is null)
            {
                current = new Link(hello.Link, hello.Sender, []);
                links[hello.Sender.Node] = current;
            }

            replaced.AddRange(current.Connections.Where(other => other.Channel == connection.Channel));
            current.Connections.RemoveAll(other => other.Channel == connection.Channel);
            current.Connections.Add(connection);
        }

        EndAll(replaced);
        return (HandshakeRejectionReason.None, string.Empty);
    }

    /// <summary>Removes a closed connection and closes the rest of its link.</summary>
    public void Remove(PeerConnection connection)
    {
        List<PeerConnection> rest;
        lock (gate)
        {
            if (!links.TryGetValue(connection.Peer.Node, out Link? link) || !link.Connections.Contains(connection))
            {
                return;
            }

            links.Remove(connection.Peer.Node);
            rest = link.Connections;
        }

        EndAll(rest);
    }

    /// <summary>Also closes the connections that <paramref name="access"/> no longer allows.</summary>
    public void Tick(int ticksOfSilence, PeerGate access)
    {
        foreach (PeerConnection connection in All())
        {
            if (!access.Allows(connection.Secret))
            {
                connection.End(ConnectionEnd.EndedHere);
                continue;
            }

            connection.Tick(ticksOfSilence);
        }
    }

    /// <summary>Closes all links, which forces the peers to reconnect and repeat the handshake.</summary>
    public void EndAll() => EndAll(All());

    private static void EndAll(List<PeerConnection> connections) =>
        connections.ForEach(static connection => connection.End(ConnectionEnd.EndedHere));

    private List<PeerConnection> All()
    {
        lock (gate)
        {
            return [.. links.Values.SelectMany(link => link.Connections)];
        }
    }

    private sealed record Link(ulong Id, PeerIdentity Sender, List<PeerConnection> Connections);
}
