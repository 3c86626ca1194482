using System.Collections.Concurrent;
using System.Net;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Peers.Connections;
using GoQueue.Server.Peers.Links;
using GoQueue.Server.Peers.Protocol;

namespace GoQueue.Server.Peers;

/// <summary>
/// The production <see cref="IPeerTransport"/>: three framed TCP connections per link (docs/internals/protocols/peer-protocol.md). Handlers
/// may be registered before or after <see cref="StartAsync"/>.
/// </summary>
internal sealed class PeerTransport : IPeerTransport, IAsyncDisposable
{
    /// <summary>The number of keep-alive intervals per silence timeout.</summary>
    private const int TicksOfSilence = 5; // With the default timeout, the ticks coincide with those of the node's other loops.

    private readonly PeerTransportOptions options;
    private readonly TimeProvider time;
    private readonly ILogger log;
    private readonly PeerHandlers handlers;
    private readonly LinkObservers observers;
    private readonly InboundLinks inbound = new();
    private readonly ConcurrentDictionary<NodeId, OutboundLink> outbound = new();
    private readonly ConcurrentQueue<Task> removed = new();
    private readonly ConcurrentDictionary<NodeId, PeerAddress> callers = new();
    private readonly Lock settingPeers = new();
    private readonly Dialer dialer;
    private readonly PeerListener listener;
    private readonly Guid process = Guid.NewGuid();
    private volatile ClusterIds cluster;
    private volatile bool isDuplicate;
    private ITimer? ticking;
    private long lastTick;
    private bool disposed;

    public PeerTransport(PeerTransportOptions options, TimeProvider time, ILoggerFactory logging)
    {
        this.options = options;
        this.time = time;
        log = logging.CreateLogger("GoQueue.Peers");
        cluster = new ClusterIds(options.ClusterId, options.Formation);
        Conflicts = new IdentityConflicts(time, logging);
        handlers = new PeerHandlers(options.Self, options.Gate, log);
        observers = new LinkObservers(log);
        dialer = new Dialer(options, Identify, node => IsMember(node), time);
        listener = new PeerListener(options, Identify, handlers, inbound, OnInboundLink, OnRejection, time, logging);
    }

    public NodeId Self => options.Self;

    public IdentityConflicts Conflicts { get; init; }

    /// <summary>Whether a node is a member of this node's quorum.</summary>
    public Func<NodeId, bool> IsMember
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = static _ => false;

    /// <summary>Whether this node has given up, because another process has its id. It then makes no link until it restarts.</summary>
    public bool IsDuplicate => isDuplicate;

    /// <summary>The addresses of the outbound links that are up.</summary>
    public Dictionary<NodeId, PeerAddress> Connected =>
        outbound
            .Where(static link => link.Value.Connection(PeerChannel.Control) is not null)
            .ToDictionary(static link => link.Key, static link => link.Value.Address);

    public byte? LevelOf(NodeId node) =>
        node == Self ? FormatLevel.Newest
        : outbound.TryGetValue(node, out OutboundLink? link) ? link.Level
        : null;

    public bool HoldsLevel(NodeId node) =>
        node == Self ? options.HoldsLevel : outbound.TryGetValue(node, out OutboundLink? link) && link.HoldsLevel;

    public void Reconnect(NodeId node)
    {
        if (outbound.TryGetValue(node, out OutboundLink? link))
        {
            link.Relink();
        }
    }

    /// <summary>Whether the node proved a cluster secret when this node last connected to it.</summary>
    public bool HasAuthenticated(NodeId node) => outbound.TryGetValue(node, out OutboundLink? link) && link.HasAuthenticated;

    /// <summary>Null disables metrics.</summary>
    public PeerMetrics? Metrics
    {
        get;
        init
        {
            field = value;
            value?.ObserveLinks(() => outbound.Values.Count(link => link.Connection(PeerChannel.Control) is not null));
        }
    }

    /// <summary>The bound address of the peer port. Available after startup.</summary>
    public IPEndPoint Endpoint => listener.Endpoint;

    /// <exception cref="IOException">The address is in use or is not local.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await listener.StartAsync(cancellationToken);
        ticking = time.CreateTimer(_ => Tick(), null, Interval, Interval);
    }

    /// <summary>
    /// Sets the cluster ID and reconnects all links, so that both ends exchange it. Until then, links carry only formation messages.
    /// </summary>
    public void SetCluster(string id, Guid formation = default)
    {
        if (cluster != new ClusterIds(id, formation))
        {
            cluster = new ClusterIds(id, formation);
            Log.ClusterSet(log, id);
            RelinkAll();
        }
    }

    /// <summary>
    /// Returns the identity of the node at an address, which may be this node. Codes: Unreachable, PreconditionFailed (the handshake was
    /// rejected).
    /// </summary>
    public async Task<Result<PeerIdentity>> ProbeAsync(string host, int port, CancellationToken cancellationToken)
    {
        DialOutcome outcome = await dialer.DialAsync(host, port, HelloPurpose.Probe, PeerChannel.Control, 0, null, cancellationToken);
        if (outcome is { Wire: { } wire, Identity: { } peer })
        {
            await wire.DisposeAsync();
            return peer;
        }

        if (outcome.Reason == HandshakeRejectionReason.WrongCluster)
        {
            // A missing member may have formed a cluster of its own there. It stops when a link calls it as a member.
            Conflicts.Report($"a node of another cluster responds at {HostPort.Text(host, port)}: {outcome.Detail}");
            Array.ForEach([.. outbound.Keys], node => Suggest(new PeerAddress(node, host, port)));
        }

        return new Error(
            outcome.Result == DialResult.Rejected ? ErrorCode.PreconditionFailed : ErrorCode.Unreachable,
            $"{HostPort.Text(host, port)}: {outcome.Detail}"
        );
    }

    public void SetPeers(IReadOnlyList<PeerAddress> peers)
    {
        lock (settingPeers)
        {
            if (disposed)
            {
                return;
            }

            Dictionary<NodeId, PeerAddress[]> wanted = peers
                .Where(peer => peer.Node != Self)
                .Distinct()
                .GroupBy(peer => peer.Node)
                .ToDictionary(node => node.Key, Enumerable.ToArray);
            foreach ((NodeId node, OutboundLink link) in outbound.Where(link => !wanted.ContainsKey(link.Key)))
            {
                Drop(node, link);
            }

            foreach ((NodeId node, PeerAddress[] addresses) in wanted)
            {
                if (outbound.TryGetValue(node, out OutboundLink? known))
                {
                    known.UpdateAddresses(addresses);
                    continue;
                }

                OutboundLink link = new(addresses, Identify, options, dialer, observers, time, log);
                outbound[node] = link;
                link.Start();
            }
        }
    }

    public bool TrySend(NodeId to, PeerMessageKind kind, PeerChannel channel, SharedBuffer payload)
    {
        if (payload.Length > PeerLimits.MaxPayload(channel))
        {
            Log.MessageTooLarge(log, kind, payload.Length, to, channel, PeerLimits.MaxPayload(channel));
        }
        else if (Connection(to, channel) is { } connection)
        {
            Metrics?.Sent(channel, payload.Length);
            return connection.TrySend(new OutgoingFrame(FrameType.Message, kind, 0, payload));
        }

        payload.Release();
        return false;
    }

    public ValueTask<Result<SharedBuffer>> CallAsync(
        NodeId to,
        PeerMessageKind kind,
        PeerChannel channel,
        SharedBuffer payload,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        int length = payload.Length;
        if (length <= PeerLimits.MaxPayload(channel) && Connection(to, channel) is { } connection)
        {
            ValueTask<Result<SharedBuffer>> response = connection.CallAsync(kind, payload, time, timeout, cancellationToken);
            return Metrics is { } metrics ? CountedAsync(metrics, channel, length, response) : response;
        }

        payload.Release();
        return ValueTask.FromResult<Result<SharedBuffer>>(
            length > PeerLimits.MaxPayload(channel)
                ? new Error(
                    ErrorCode.MessageTooLarge,
                    $"a request of {length} bytes to {to} exceeds the limit of channel {channel}, {PeerLimits.MaxPayload(channel)}"
                )
                : new Error(ErrorCode.Unreachable, $"node {Self} is not connected to node {to}")
        );
    }

    private async ValueTask<Result<SharedBuffer>> CountedAsync(
        PeerMetrics metrics,
        PeerChannel channel,
        int length,
        ValueTask<Result<SharedBuffer>> call
    )
    {
        long started = time.GetTimestamp();
        metrics.Sent(channel, length);
        Result<SharedBuffer> response = await call;
        metrics.Completed(channel, response, time.GetElapsedTime(started));
        return response;
    }

    public void OnMessage(PeerMessageKind kind, Action<PeerMessage> handler) => handlers.Add(kind, handler);

    public void OnCall(PeerMessageKind kind, Func<PeerMessage, CancellationToken, ValueTask<Result<PeerReply>>> handler) =>
        handlers.Add(kind, handler);

    public void OnLinkChange(Action<PeerLinkChange> observer) => observers.Add(observer);

    /// <summary>Closes the port first, so that peers that reconnect immediately are refused and detect the shutdown.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (settingPeers)
        {
            disposed = true;
        }

        if (ticking is not null)
        {
            await ticking.DisposeAsync();
        }

        await listener.DisposeAsync();
        foreach ((NodeId node, OutboundLink link) in outbound)
        {
            Drop(node, link);
        }

        await Task.WhenAll(removed);
    }

    /// <summary>
    /// The cluster's nodes that have connected to this node, with their advertised or else source addresses. Entries may be stale.
    /// </summary>
    public IReadOnlyCollection<PeerAddress> Callers => [.. callers.Values];

    /// <summary>Whether any known peer is disconnected.</summary>
    public bool MissesAny => outbound.Values.Any(static link => link.Connection(PeerChannel.Control) is null);

    /// <summary>Suggests an address for a known peer. It is tried immediately if the peer is disconnected.</summary>
    public void Suggest(PeerAddress address)
    {
        if (outbound.TryGetValue(address.Node, out OutboundLink? link) && link.Connection(PeerChannel.Control) is null)
        {
            link.SuggestAddress(address);
        }
    }

    private TimeSpan Interval => options.SilenceTimeout / TicksOfSilence;

    private PeerConnection? Connection(NodeId to, PeerChannel channel) =>
        outbound.TryGetValue(to, out OutboundLink? link) ? link.Connection(channel) : null;

    private void Drop(NodeId node, OutboundLink link)
    {
        outbound.TryRemove(node, out _);
        link.Stop();
        observers.Forget(node);
        while (removed.TryPeek(out Task? done) && done.IsCompleted)
        {
            removed.TryDequeue(out _);
        }

        removed.Enqueue(link.DisposeAsync().AsTask());
    }

    private void RelinkAll()
    {
        inbound.EndAll();
        foreach (OutboundLink link in outbound.Values)
        {
            link.Relink();
        }
    }

    private void OnRejection(Hello hello, string remote, HandshakeRejectionReason reason)
    {
        PeerIdentity sender = hello.Sender;
        string host = IPEndPoint.TryParse(remote, out IPEndPoint? from) ? from.Address.ToString() : remote;
        string caller = $"{sender.Node} at {HostPort.Text(host, sender.Port)}";
        if (reason == HandshakeRejectionReason.SameNodeTwice && !isDuplicate)
        {
            Conflicts.Report(
                $"a second node with the id {caller} is not admitted: stop it, or give it another node-id and an empty data directory",
                IdentityConflicts.RestartOverlap
            );
        }
        else if (reason == HandshakeRejectionReason.WrongCluster && hello.Purpose == HelloPurpose.Link)
        {
            Conflicts.Report(
                $"node {caller} calls this cluster, but belongs to another one with the id {sender.ClusterId}: stop it, or correct its "
                    + "peers, its cluster-id or its data directory"
            );
            if (sender.CallsMember)
            {
                Conflicts.Claim($"node {caller} of cluster {sender.ClusterId}");
            }
        }
    }

    /// <summary>A duplicate that kept trying would replace the original at the original's next restart.</summary>
    private void GiveUpIfDuplicate()
    {
        int rejecting = outbound.Count(link => link.Value.RejectedAsDuplicateFor >= options.DuplicateTimeout);
        if (!isDuplicate && rejecting > 0 && rejecting > Connected.Count)
        {
            isDuplicate = true;
            Conflicts.Exclusion =
                $"another process is running as node {Self}, so this one stays out of the cluster: stop it, or give it another node-id and "
                + "an empty data directory; to replace the other process, stop that one and restart this one";
            RelinkAll();
        }
    }

    private void OnInboundLink(Hello hello, string remote)
    {
        PeerIdentity caller = hello.Sender;
        PeerAddress at = new(
            caller.Node,
            caller.Host.Length == 0 && IPEndPoint.TryParse(remote, out IPEndPoint? from) ? from.Address.ToString() : caller.Host,
            caller.Port
        );
        if (
            caller.ClusterId is not null
            && caller.ClusterId == cluster.Id
            && (callers.Count < PeerLimits.MaxConnections || callers.ContainsKey(caller.Node))
        )
        {
            callers[caller.Node] = at;
        }

        Suggest(at);
    }

    /// <summary>
    /// Runs the keep-alive checks. A busy thread pool can run queued ticks in a burst, ahead of received data. Only the first tick of a
    /// burst counts, or all peers would appear silent.
    /// </summary>
    private void Tick()
    {
        long before = Volatile.Read(ref lastTick);
        long now = time.GetTimestamp();
        if (
            (before != 0 && time.GetElapsedTime(before, now) < Interval / 2)
            || Interlocked.CompareExchange(ref lastTick, now, before) != before
        )
        {
            return;
        }

        inbound.Tick(TicksOfSilence, options.Gate);
        int rejecting = 0;
        foreach (OutboundLink link in outbound.Values)
        {
            link.Tick(TicksOfSilence);
            rejecting += link.RejectedAsDuplicateFor > TimeSpan.Zero ? 1 : 0;
        }

        Conflicts.IsRejected = rejecting > 0 && rejecting > Connected.Count;
        if (rejecting > 0)
        {
            GiveUpIfDuplicate();
        }
    }

    private PeerIdentity Identify()
    {
        ClusterIds ids = cluster;
        return new(
            options.Self,
            options.Incarnation,
            ids.Id,
            Features: FormatLevel.Newest
                | PeerIdentity.SparseKeepAlivesFeature
                | (options.Gate.Secrets is null ? 0 : PeerIdentity.SecretFeature)
                | (options.HoldsLevel ? PeerIdentity.HoldsLevelFeature : 0)
                | (isDuplicate ? PeerIdentity.DuplicateFeature : 0),
            options.AdvertisedHost,
            options.AdvertisedPort == 0 ? listener.Endpoint.Port : options.AdvertisedPort
        )
        {
            Formation = ids.Formation,
            Process = process,
        };
    }

    private sealed record ClusterIds(string? Id, Guid Formation);
}
