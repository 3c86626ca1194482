using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Peers.Connections;
using GoQueue.Server.Peers.Protocol;

namespace GoQueue.Server.Peers.Links;

/// <summary>
/// The outbound link to one node: three connections, one per channel, that open and close together. Every node opens its own links, even to
/// nodes that have connected to it, so that it observes refused connections directly.
/// </summary>
/// <remarks>
/// down -> dial all three -> up -> one closes -> all close -> down. After a remote close the link reconnects immediately, because a refused
/// connection proves that the process is gone. Other retries use increasing backoff.
/// Attempts rotate through all known addresses, because the node may have moved. Only a failure at the last working address (initially the
/// first) counts as evidence.
/// </remarks>
internal sealed class OutboundLink : IAsyncDisposable
{
    private static readonly PeerChannel[] Channels = [PeerChannel.Control, PeerChannel.Request, PeerChannel.Bulk];
    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(10);

    /// <summary>The minimum uptime of a link that resets the backoff.</summary>
    private static readonly TimeSpan MinStableUptime = TimeSpan.FromMilliseconds(200);

    private readonly Func<PeerIdentity> self;
    private readonly PeerTransportOptions options;
    private readonly Dialer dialer;
    private readonly LinkObservers observers;
    private readonly TimeProvider time;
    private readonly ILogger log;
    private readonly OncePerMinute logThrottle; // rate-limits the logs of repeated attempts
    private readonly CancellationTokenSource stopping = new();
    private volatile PeerConnection[]? up;
    private volatile PeerConnection[] dialed = []; // of the latest attempt, even if it is incomplete
    private volatile PeerAddress[] given;
    private volatile PeerAddress? advertised; // the address that the node advertised on its inbound link
    private PeerAddress proven;
    private CancellationTokenSource? pausing;
    private volatile bool nudged;
    private volatile bool hasAuthenticated;
    private volatile int level = -1;
    private volatile bool holdsLevel;
    private Guid incarnation;
    private long duplicateSince; // zero unless the peer's latest response was a rejection as a duplicate
    private PeerAddress? rejectedAt;
    private Task loop = Task.CompletedTask;

    /// <param name="addresses">The node's addresses, most likely first.</param>
    /// <param name="self">Returns this node's current identity.</param>
    public OutboundLink(
        PeerAddress[] addresses,
        Func<PeerIdentity> self,
        PeerTransportOptions options,
        Dialer dialer,
        LinkObservers observers,
        TimeProvider time,
        ILogger log
    )
    {
        given = addresses;
        Address = proven = addresses[0];
        this.self = self;
        this.options = options;
        this.dialer = dialer;
        this.observers = observers;
        this.time = time;
        this.log = log;
        logThrottle = new OncePerMinute(time);
    }

    /// <summary>The current address, or the next one to try.</summary>
    public PeerAddress Address { get; private set; }

    /// <summary>The format level from the node's last handshake; null before the first.</summary>
    public byte? Level => level is >= 0 and int said ? (byte)said : null;

    /// <inheritdoc cref="PeerIdentity.HoldsLevelFeature"/>
    public bool HoldsLevel => holdsLevel;

    /// <summary>Whether the node proved a cluster secret in the most recent successful handshake.</summary>
    public bool HasAuthenticated => hasAuthenticated;

    /// <summary>How long the node has rejected every attempt because another process has this node's id.</summary>
    public TimeSpan RejectedAsDuplicateFor =>
        Volatile.Read(ref duplicateSince) is not 0 and long since ? time.GetElapsedTime(since) : TimeSpan.Zero;

    /// <summary>Whether the link was removed. Observers no longer receive its changes.</summary>
    public bool IsStopped => stopping.IsCancellationRequested;

    public void Start() => loop = Task.Run(RunAsync);

    public PeerConnection? Connection(PeerChannel channel) => up?[(int)channel];

    public void Tick(int ticksOfSilence)
    {
        foreach (PeerConnection connection in dialed)
        {
            if (!options.Gate.Allows(connection.Secret))
            {
                connection.End(ConnectionEnd.EndedHere); // the next handshake uses the secrets that are current
                continue;
            }

            connection.Tick(ticksOfSilence);
        }
    }

    /// <summary>Updates the known addresses. Reconnects if the current address is no longer among them.</summary>
    public void UpdateAddresses(PeerAddress[] addresses)
    {
        if (given.SequenceEqual(addresses))
        {
            return;
        }

        given = addresses;
        proven = addresses.Contains(proven) || proven == advertised ? proven : addresses[0];
        if (!addresses.Contains(Address) && Address != advertised)
        {
            Relink();
        }
    }

    /// <summary>Records the address that the node advertised on an inbound link.</summary>
    public void SuggestAddress(PeerAddress address)
    {
        advertised = address;
        Nudge();
    }

    /// <summary>Skips the backoff, because the node is known to be up.</summary>
    public void Nudge()
    {
        nudged = true;
        try
        {
            Volatile.Read(ref pausing)?.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The backoff has already ended.
        }
    }

    /// <summary>Reconnects, so that both sides repeat the handshake.</summary>
    public void Relink()
    {
        foreach (PeerConnection connection in up ?? [])
        {
            connection.End(ConnectionEnd.EndedHere);
        }

        Nudge();
    }

    /// <summary>Stops the link. Nothing is sent afterwards.</summary>
    public void Stop()
    {
        stopping.Cancel();
        Relink();
        up = null;
    }

    public async ValueTask DisposeAsync()
    {
        Stop();
        await loop;
    }

    private async Task RunAsync()
    {
        TimeSpan backoff = FirstBackoff;
        bool hasFailed = false;
        try
        {
            while (!IsStopped)
            {
                Address = Next(hasFailed);
                PeerIdentity shown = self();
                (PeerConnection[]? connections, PeerLinkState failure) = await ConnectAsync();
                hasFailed = connections is null;
                if (connections is null)
                {
                    if (Address == proven)
                    {
                        Notify(failure);
                    }

                    backoff = await BackOffAsync(backoff);
                    continue;
                }

                proven = Address;
                long since = time.GetTimestamp();
                ConnectionEnd end = await ServeAsync(connections, shown);
                if (time.GetElapsedTime(since) > MinStableUptime)
                {
                    backoff = FirstBackoff;
                }
                else if (end != ConnectionEnd.EndedHere)
                {
                    backoff = await BackOffAsync(backoff);
                }
            }
        }
        catch (OperationCanceledException) when (IsStopped)
        {
            await DisposeAsync(dialed); // Stopped during a connection attempt.
        }
    }

    /// <summary>Returns the current address, or the next one after a failure.</summary>
    private PeerAddress Next(bool hasFailed)
    {
        PeerAddress[] known = advertised is { } said && !given.Contains(said) ? [.. given, said] : given;
        int now = Array.IndexOf(known, Address);
        return now < 0 ? known[0] : known[(now + (hasFailed ? 1 : 0)) % known.Length];
    }

    /// <summary>Runs the link until it closes. Reports the new state before disposing the connections.</summary>
    private async Task<ConnectionEnd> ServeAsync(PeerConnection[] connections, PeerIdentity shown)
    {
        up = connections;
        Notify(PeerLinkState.Up);
        if (IsStopped || shown != self())
        {
            Relink(); // a stop or a change of identity during the dial missed these connections
        }

        ConnectionEnd end = await await Task.WhenAny(connections.Select(connection => connection.Ended));
        up = null;
        if (end != ConnectionEnd.EndedHere)
        {
            Notify(end == ConnectionEnd.Silent ? PeerLinkState.Silent : PeerLinkState.Closed);
        }

        await DisposeAsync(connections);
        return end;
    }

    private async Task<(PeerConnection[]? Connections, PeerLinkState Failure)> ConnectAsync()
    {
        nudged = false;
        ulong link = (ulong)Random.Shared.NextInt64();
        List<PeerConnection> made = [];
        foreach (PeerChannel channel in Channels)
        {
            DialOutcome outcome = await dialer.DialAsync(
                Address.Host,
                Address.Port,
                HelloPurpose.Link,
                channel,
                link,
                Address.Node,
                stopping.Token
            );
            RecordDuplicate(outcome);
            if (outcome is not { Wire: { } wire, Identity: { } peer } || (made.Count > 0 && made[0].Peer.IsOtherProcess(peer)))
            {
                if (outcome.Wire is { } unused)
                {
                    await unused.DisposeAsync(); // the peer process changed between connections
                }

                await DisposeAsync(made);
                Report(outcome);
                return (null, outcome.Result == DialResult.Refused ? PeerLinkState.Refused : PeerLinkState.Silent);
            }

            // Only replies come back on this connection.
            made.Add(
                new PeerConnection(wire, channel, peer, sharesCluster: false, ReplyReceiver.Instance, log) { Secret = outcome.Secret }
            );

            // Keep-alives start now, because the other handshakes can outlast the listener's silence timeout on a slow link.
            made[^1].Run();
            dialed = [.. made];
            hasAuthenticated = outcome.Secret is not null;
            incarnation = peer.Incarnation;
            holdsLevel = peer.HoldsLevel; // before the level, which the controller reads first
            level = (byte)peer.Features;
        }

        return ([.. made], PeerLinkState.Up);
    }

    /// <summary>A failure at another address of the peer does not end a series of rejections.</summary>
    private void RecordDuplicate(DialOutcome outcome)
    {
        if (outcome.Reason == HandshakeRejectionReason.SameNodeTwice)
        {
            rejectedAt = Address;
            Interlocked.CompareExchange(ref duplicateSince, time.GetTimestamp(), 0);
        }
        else if (outcome.Wire is not null || Address == rejectedAt)
        {
            Volatile.Write(ref duplicateSince, 0);
        }
    }

    private void Report(DialOutcome outcome)
    {
        if (outcome.Result != DialResult.Rejected)
        {
            Log.DialFailed(log, Address.Node, Address.Endpoint, outcome.Detail);
        }
        else if (logThrottle.ShouldLog($"{Address.Endpoint} {outcome.Detail}"))
        {
            Log.RefusedByPeer(log, Address.Node, Address.Endpoint, outcome.Reason, outcome.Detail);
        }
    }

    private void Notify(PeerLinkState state)
    {
        if (!observers.Notify(new PeerLinkChange(Address.Node, incarnation, state), this))
        {
            return;
        }

        if (state == PeerLinkState.Up)
        {
            Log.LinkUp(log, Address.Node, Address.Endpoint, incarnation);
        }
        else
        {
            Log.LinkDown(log, Address.Node, Address.Endpoint, state);
        }
    }

    private async Task<TimeSpan> BackOffAsync(TimeSpan backoff)
    {
        using CancellationTokenSource pause = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
        Volatile.Write(ref pausing, pause);
        try
        {
            if (!nudged)
            {
                await Task.Delay(backoff * (0.5 + (0.5 * Random.Shared.NextDouble())), time, pause.Token);
            }
        }
        catch (OperationCanceledException) when (!IsStopped)
        {
            return FirstBackoff;
        }
        finally
        {
            Volatile.Write(ref pausing, null);
        }

        return backoff * 2 < options.MaxBackoff ? backoff * 2 : options.MaxBackoff;
    }

    private async Task DisposeAsync(IReadOnlyList<PeerConnection> connections)
    {
        dialed = [];
        foreach (PeerConnection connection in connections)
        {
            connection.End(ConnectionEnd.EndedHere);
        }

        foreach (PeerConnection connection in connections)
        {
            await connection.DisposeAsync();
        }
    }
}
