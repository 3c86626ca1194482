using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Policy;
using GoQueue.Threading;

namespace GoQueue.Broker.Health;

/// <summary>
/// Sends the condition of a node with a problem to the other nodes, which respond with theirs. A cluster without problems sends nothing.
/// A response also relays the links of the nodes that the caller cannot reach.
/// </summary>
internal sealed class ConditionExchange
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(2.5);

    private readonly IPeerTransport peers;
    private readonly TimeProvider time;
    private readonly TaskObserver tasks;
    private readonly Lock gate = new();
    private readonly SortedDictionary<NodeId, (NodeCondition Condition, long At)> received = [];
    private readonly SortedDictionary<NodeId, (LinkReport Report, long At)> relayed = [];
    private readonly SortedDictionary<NodeId, (TimeSpan Duration, long At)> roundTrips = [];
    private readonly SortedDictionary<NodeId, Task> calls = [];
    private volatile NodeCondition own;

    public ConditionExchange(IPeerTransport peers, TimeProvider time, TaskObserver tasks)
    {
        this.peers = peers;
        this.time = time;
        this.tasks = tasks;
        own = NodeCondition.Sound with { Links = [new LinkReport(peers.Self, [])] };
        peers.OnCall(PeerMessageKind.NodeCondition, (call, _) =>
        {
            Receive(call.From, call.Payload.Span);
            return new(new PeerReply(ResponseTo(call.From).Encode()));
        });
    }

    /// <summary>Thread-safe.</summary>
    public NodeCondition Own
    {
        get => own;
        set => own = value;
    }

    /// <summary>Returns the conditions that other nodes have reported recently. Thread-safe.</summary>
    public SortedDictionary<NodeId, NodeCondition> Peers()
    {
        SortedDictionary<NodeId, NodeCondition> current = [];
        lock (gate)
        {
            foreach ((NodeId node, (NodeCondition condition, long at)) in received)
            {
                if (time.GetElapsedTime(at) < Lifetime)
                {
                    current.Add(node, condition);
                }
            }
        }

        return current;
    }

    /// <summary>Returns the duration of a recent call to the node, or null. Thread-safe.</summary>
    public TimeSpan? RoundTripTo(NodeId node)
    {
        lock (gate)
        {
            return roundTrips.TryGetValue(node, out (TimeSpan Duration, long At) last) && time.GetElapsedTime(last.At) < Lifetime
                ? last.Duration
                : null;
        }
    }

    /// <summary>Returns the links of this node, and those that other nodes have reported or relayed recently. Thread-safe.</summary>
    public LinkGraph Links(MetadataImage image)
    {
        SortedDictionary<NodeId, NodeCondition> others = Peers();
        List<LinkReport> reports =
        [
            .. own.Links,
            .. others.Values.Where(static peer => !peer.IsWithdrawn).SelectMany(static peer => peer.Links.Take(1)),
        ];
        lock (gate)
        {
            reports.AddRange(
                relayed
                    .Values.Where(one => time.GetElapsedTime(one.At) < Lifetime && !others.ContainsKey(one.Report.Node))
                    .Select(static one => one.Report)
            );
        }

        return new LinkGraph(image, reports);
    }

    /// <summary>Calls the brokers that have no call in flight, and returns without waiting.</summary>
    /// <param name="hasProblem">If false, calls only the brokers that another node cannot reach, in order to relay their links.</param>
    public void Send(MetadataImage image, bool hasProblem)
    {
        HashSet<NodeId> missed =
        [
            .. Peers()
                .Values.SelectMany(static peer => peer.Links.Take(1))
                .SelectMany(static report => report.Missing, static (_, link) => link.Node),
        ];
        foreach (BrokerImage broker in image.Brokers)
        {
            if (
                broker.Node != peers.Self
                && (hasProblem || missed.Contains(broker.Node))
                && image.Level >= FeatureLevel.NodeConditions
                && calls.GetValueOrDefault(broker.Node)?.IsCompleted != false
            )
            {
                calls[broker.Node] = CallAsync(broker.Node);
                tasks.Observe(calls[broker.Node], "exchanging node health");
            }
        }
    }

    public Task DrainAsync() => TaskWaiting.AllAsync(calls.Values);

    private NodeCondition ResponseTo(NodeId caller)
    {
        SortedDictionary<NodeId, NodeCondition> others = Peers();
        IEnumerable<LinkReport> wanted =
            from link in others.GetValueOrDefault(caller)?.Links is [var report, ..] ? report.Missing : []
            let condition = others.GetValueOrDefault(link.Node)
            where condition is { IsWithdrawn: false, Links: [_, ..] }
            select condition.Links[0];
        NodeCondition current = own;
        return current with { Links = [.. current.Links, .. wanted] };
    }

    private async Task CallAsync(NodeId node)
    {
        long sentAt = time.GetTimestamp();
        Result<SharedBuffer> reply = await peers.CallAsync(
            node,
            PeerMessageKind.NodeCondition,
            PeerChannel.Control,
            own.Encode(),
            CallTimeout,
            CancellationToken.None
        );
        if (reply.TryGet(out SharedBuffer? bytes, out _))
        {
            lock (gate)
            {
                roundTrips[node] = (time.GetElapsedTime(sentAt), time.GetTimestamp());
            }

            using (bytes)
            {
                Receive(node, bytes.Span);
            }
        }
    }

    private void Receive(NodeId from, ReadOnlySpan<byte> bytes)
    {
        if (NodeCondition.Decode(bytes) is { } condition)
        {
            lock (gate)
            {
                received[from] = (condition, time.GetTimestamp());
                foreach (LinkReport report in condition.Links.Skip(1))
                {
                    relayed[report.Node] = (report, time.GetTimestamp());
                }
            }
        }
    }
}
