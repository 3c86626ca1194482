using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Brokers;

namespace GoQueue.Metadata.Policy;

/// <summary>
/// One node's failure detector for brokers. It always tracks connections, and also tracks heartbeats while the node is the controller. Uses
/// monotonic time. Not thread-safe.
/// </summary>
/// <remarks>
/// A broker is down when its heartbeats time out, or immediately when its connection closes and a later attempt is refused. (An attempt in
/// between may get no response while the process exits.) A heartbeat just after the close may have been in flight already; a later one
/// proves that the process is alive and only its port is unreachable. A connection that reconnects or goes silent proves nothing by itself.
/// A new controller, or one that resumes from a pause, restarts all timeouts, because it could not have received heartbeats.
/// Frequent pauses must not hide a failure, so a broker is also down when its silent periods between pauses add up to two timeouts.
/// </remarks>
public sealed class BrokerLiveness(TimeSpan timeOut)
{
    /// <summary>
    /// How long after a close a heartbeat may still come from the old process. A restarted process takes longer to register.
    /// </summary>
    private static readonly TimeSpan lateHeartbeatWindow = TimeSpan.FromMilliseconds(300);

    private readonly SortedDictionary<NodeId, LivenessEntry> known = [];

    /// <summary>Restarts all timeouts. Called when this node becomes the controller or resumes from a pause.</summary>
    /// <param name="pausedAt">When this controller last received heartbeats in its current term; null for a new term.</param>
    public void RenewAll(IEnumerable<BrokerImage> brokers, TimeSpan now, TimeSpan? pausedAt)
    {
        foreach (BrokerImage broker in brokers)
        {
            LivenessEntry renewed = Of(broker.Node);
            TimeSpan silence = pausedAt > renewed.LastHeartbeat ? pausedAt.Value - renewed.LastHeartbeat.Value : TimeSpan.Zero;
            renewed.EarlierSilence = pausedAt is null ? TimeSpan.Zero : renewed.EarlierSilence + silence;
            renewed.LastHeartbeat = now;
            renewed.HeartbeatEpoch = BrokerEpoch.None; // Unfenced brokers stay unfenced; a fenced broker must send a new heartbeat.
        }
    }

    /// <summary>Records a heartbeat.</summary>
    /// <param name="applied">The image version that the broker has applied.</param>
    public void RecordHeartbeat(NodeId node, BrokerEpoch epoch, long applied, bool wantsToStop, TimeSpan now)
    {
        LivenessEntry broker = Of(node);
        broker.LastHeartbeat = now;
        broker.EarlierSilence = TimeSpan.Zero;
        broker.HeartbeatEpoch = epoch;
        broker.Applied = applied;
        broker.WantsToStop = wantsToStop;
        bool mayBeLate = broker.ClosedAt is { } closed && now - closed < lateHeartbeatWindow;
        if (!mayBeLate)
        {
            broker.ClosedAt = null;
            broker.IsRefused = false;
        }
    }

    /// <summary>Records a change in the connection to a node.</summary>
    public void LinkChanged(PeerLinkChange change, TimeSpan now)
    {
        LivenessEntry broker = Of(change.Peer);
        broker.Incarnation = Guid.Empty; // The incarnation from a lost connection is stale; the disk may have been replaced since.
        switch (change.State)
        {
            case PeerLinkState.Up:
                // After a refused connection this is a new process, so the previous process's heartbeats do not apply.
                broker.HeartbeatEpoch = broker.IsRefused ? BrokerEpoch.None : broker.HeartbeatEpoch;
                broker.ClosedAt = null;
                broker.IsRefused = false;
                broker.Incarnation = change.Incarnation;
                break;
            case PeerLinkState.Closed:
                broker.ClosedAt = now;
                break;
            case PeerLinkState.Refused:
                broker.IsRefused |= broker.ClosedAt is not null;
                break;
        }
    }

    /// <summary>The brokers that ask to be fenced because their disk is stalled.</summary>
    public NodeList Withdrawn { get; set; } = NodeList.Empty;

    /// <summary>The brokers that must be fenced although they send heartbeats. See <see cref="CoreSelection"/>.</summary>
    public NodeList CutOff { get; set; } = NodeList.Empty;

    /// <summary>Returns true if the broker has sent a heartbeat in its current epoch since the timeouts were restarted.</summary>
    public bool HasHeartbeat(BrokerImage broker) =>
        known.TryGetValue(broker.Node, out LivenessEntry? heard) && heard.HeartbeatEpoch == broker.Epoch;

    public bool IsGone(NodeId node, TimeSpan now) => CutOff.Contains(node) || HasFailed(node, now);

    /// <summary>Returns true if the broker has stopped, sends no heartbeats or has withdrawn.</summary>
    public bool HasFailed(NodeId node, TimeSpan now) =>
        known.TryGetValue(node, out LivenessEntry? broker)
        && (broker.IsRefused || Withdrawn.Contains(node) || (now - broker.LastHeartbeat is { } silence && HasTimedOut(silence, broker)));

    /// <summary>
    /// Returns true if the broker may be unfenced: it sent a heartbeat in its current epoch and has applied its registration.
    /// </summary>
    public bool IsReady(BrokerImage broker, TimeSpan now) =>
        known.TryGetValue(broker.Node, out LivenessEntry? heard)
        && heard.HeartbeatEpoch == broker.Epoch
        && heard.Applied >= broker.Epoch.Value
        && !IsGone(broker.Node, now);

    /// <summary>Returns true if the broker requested a controlled shutdown in its current epoch.</summary>
    public bool WantsToStop(BrokerImage broker) =>
        known.TryGetValue(broker.Node, out LivenessEntry? heard) && heard.HeartbeatEpoch == broker.Epoch && heard.WantsToStop;

    /// <summary>The incarnation of each connected node, as verified by the peer handshake.</summary>
    public IReadOnlyDictionary<NodeId, Guid> Incarnations
    {
        get
        {
            SortedDictionary<NodeId, Guid> proved = [];
            foreach ((NodeId node, LivenessEntry broker) in known)
            {
                if (broker.Incarnation != Guid.Empty)
                {
                    proved.Add(node, broker.Incarnation);
                }
            }

            return proved;
        }
    }

    private bool HasTimedOut(TimeSpan silence, LivenessEntry broker) =>
        silence >= timeOut || silence + broker.EarlierSilence >= 2 * timeOut;

    private LivenessEntry Of(NodeId node)
    {
        if (!known.TryGetValue(node, out LivenessEntry? broker))
        {
            known.Add(node, broker = new LivenessEntry());
        }

        return broker;
    }

    private sealed class LivenessEntry
    {
        /// <summary>The time of the last heartbeat. Null means none yet, which does not count as a failure.</summary>
        public TimeSpan? LastHeartbeat { get; set; }

        /// <summary>The time without a heartbeat before the controller last paused, excluding the pauses.</summary>
        public TimeSpan EarlierSilence { get; set; }

        /// <summary>When the peer last closed its connection. Null after a reconnect or a later heartbeat.</summary>
        public TimeSpan? ClosedAt { get; set; }

        public bool IsRefused { get; set; }

        public BrokerEpoch HeartbeatEpoch { get; set; }

        public long Applied { get; set; }

        public bool WantsToStop { get; set; }

        public Guid Incarnation { get; set; }
    }
}
