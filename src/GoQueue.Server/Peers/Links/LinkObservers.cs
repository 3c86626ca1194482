using GoQueue.Core;
using GoQueue.Core.Peers;

namespace GoQueue.Server.Peers.Links;

/// <summary>
/// Notifies observers of each link state change once, in order. A new observer is notified of the latest state of each link.
/// </summary>
internal sealed class LinkObservers(ILogger log)
{
    private readonly Lock gate = new();
    private readonly List<Action<PeerLinkChange>> observers = [];
    private readonly SortedDictionary<NodeId, PeerLinkChange> last = [];

    public void Add(Action<PeerLinkChange> observer)
    {
        lock (gate)
        {
            observers.Add(observer);
            foreach (PeerLinkChange change in last.Values)
            {
                Notify(observer, change);
            }
        }
    }

    /// <summary>
    /// Reports a change. Returns false without notifying if the state is unchanged, or if the link was removed and may have been replaced.
    /// </summary>
    public bool Notify(PeerLinkChange change, OutboundLink source)
    {
        lock (gate)
        {
            if (source.IsStopped)
            {
                return false;
            }

            if (last.TryGetValue(change.Peer, out PeerLinkChange before) && before == change && change.State != PeerLinkState.Up)
            {
                return false;
            }

            last[change.Peer] = change;
            foreach (Action<PeerLinkChange> observer in observers)
            {
                Notify(observer, change);
            }

            return true;
        }
    }

    /// <summary>Removes a former peer's state without notifying observers.</summary>
    public void Forget(NodeId peer)
    {
        lock (gate)
        {
            last.Remove(peer);
        }
    }

    private void Notify(Action<PeerLinkChange> observer, PeerLinkChange change)
    {
        try
        {
            observer(change);
        }
        catch (Exception failure)
        {
            Log.ObserverFailed(log, failure);
        }
    }
}
