using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Peers.Connections;
using GoQueue.Server.Peers.Protocol;

namespace GoQueue.Server.Peers.Links;

/// <summary>
/// The link from here to one other node: three connections, one for each channel, that come up and go down together. Every node makes its own
/// links, also to nodes that have made one to it: so each sees for itself when an attempt is refused.
/// </summary>
/// <remarks>
/// down -> dial all three -> up -> one ends -> all end -> down. After a connection closed by the other end the next attempt is made at once,
/// because a refused one is proof that the process is gone; other attempts wait, longer each time.
/// A node may have moved: attempts go through all addresses that are known for it. Only the one where it was last reached, or the first before that, is proof of anything.
/// </remarks>
internal sealed class OutboundLink : IAsyncDisposable
{
    private static readonly PeerChannel[] Channels = [PeerChannel.Control, PeerChannel.Request, PeerChannel.Bulk];
    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(10);

    /// <summary>A link that broke sooner was not worth a fresh start of the pauses.</summary>
    private static readonly TimeSpan Lasting = TimeSpan.FromMilliseconds(200);

    private readonly Func<string?> clusterId;
    private readonly PeerTransportOptions options;
    private readonly Dialer dialer;
    private readonly LinkObservers observers;
    private readonly TimeProvider time;
    private readonly ILogger log;
    private readonly OncePerMinute said; // it is tried again and again
    private readonly CancellationTokenSource stopping = new();
    private volatile PeerConnection[]? up;
    private volatile PeerAddress[] given;
    private volatile PeerAddress? heard; // where the node said that it is when it made a link to this one
    private PeerAddress proven;
    private CancellationTokenSource? pausing;
    private volatile bool nudged;
    private volatile bool hasAuthenticated;
    private volatile int level = -1;
    private Guid incarnation;
    private Task loop = Task.CompletedTask;

    /// <param name="addresses">Of one node, the likeliest first.</param>
    /// <param name="clusterId">Which the node belongs to now.</param>
    public OutboundLink(PeerAddress[] addresses, Func<string?> clusterId, PeerTransportOptions options, Dialer dialer, LinkObservers observers, TimeProvider time, ILogger log)
    {
        given = addresses;
        Address = proven = addresses[0];
        this.clusterId = clusterId;
        this.options = options;
        this.dialer = dialer;
        this.observers = observers;
        this.time = time;
        this.log = log;
        said = new OncePerMinute(time);
    }

    /// <summary>Where the node is reached now, or is tried next.</summary>
    public PeerAddress Address { get; private set; }

    /// <summary>What the node said when it was reached last; null before that.</summary>
    public byte? Level => level is >= 0 and int said ? (byte)said : null;

    /// <summary>Whether the node proved a cluster secret in the most recent successful handshake.</summary>
    public bool HasAuthenticated => hasAuthenticated;

    /// <summary>It was taken out of the list: nobody is told of it any more.</summary>
    public bool IsStopped => stopping.IsCancellationRequested;

    public void Start() => loop = Task.Run(RunAsync);

    public PeerConnection? Connection(PeerChannel channel) => up?[(int)channel];

    public void Tick(int ticksOfSilence)
    {
        foreach (PeerConnection connection in up ?? [])
        {
            if (!options.Gate.Allows(connection.Secret))
            {
                connection.End(ConnectionEnd.EndedHere); // the next handshake uses the secrets that are current
                continue;
            }

            connection.Tick(ticksOfSilence);
        }
    }

    /// <summary>What is known of the node's addresses has changed. A link to one that is not among them any more is made anew.</summary>
    public void Know(PeerAddress[] addresses)
    {
        if (given.SequenceEqual(addresses))
        {
            return;
        }

        given = addresses;
        proven = addresses.Contains(proven) || proven == heard ? proven : addresses[0];
        if (!addresses.Contains(Address) && Address != heard)
        {
            Relink();
        }
    }

    /// <summary>The node made a link to this one and said where it is.</summary>
    public void Heard(PeerAddress address)
    {
        heard = address;
        Nudge();
    }

    /// <summary>There is news that the node is there: the next attempt is made now.</summary>
    public void Nudge()
    {
        nudged = true;
        try
        {
            Volatile.Read(ref pausing)?.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The pause is over already.
        }
    }

    /// <summary>Makes the link anew, so that both sides show again who they are.</summary>
    public void Relink()
    {
        foreach (PeerConnection connection in up ?? [])
        {
            connection.End(ConnectionEnd.EndedHere);
        }

        Nudge();
    }

    /// <summary>Nothing is sent from now on.</summary>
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
                string? shown = clusterId();
                (PeerConnection[]? connections, PeerLinkState failure) = await ConnectAsync();
                hasFailed = connections is null;
                if (connections is null)
                {
                    if (Address == proven)
                    {
                        Tell(failure);
                    }

                    backoff = await PauseAsync(backoff);
                    continue;
                }

                proven = Address;
                long since = time.GetTimestamp();
                ConnectionEnd end = await ServeAsync(connections, shown);
                if (time.GetElapsedTime(since) > Lasting)
                {
                    backoff = FirstBackoff;
                }
                else if (end != ConnectionEnd.EndedHere)
                {
                    backoff = await PauseAsync(backoff);
                }
            }
        }
        catch (OperationCanceledException) when (IsStopped)
        {
            // Told to stop in the middle of an attempt.
        }
    }

    /// <summary>The same address until it fails, then the one after it.</summary>
    private PeerAddress Next(bool hasFailed)
    {
        PeerAddress[] known = heard is { } said && !given.Contains(said) ? [.. given, said] : given;
        int now = Array.IndexOf(known, Address);
        return now < 0 ? known[0] : known[(now + (hasFailed ? 1 : 0)) % known.Length];
    }

    /// <summary>Carries the link until it ends. The new state is told before the connections are cleared away.</summary>
    private async Task<ConnectionEnd> ServeAsync(PeerConnection[] connections, string? shown)
    {
        foreach (PeerConnection connection in connections)
        {
            connection.Run();
        }

        up = connections;
        Tell(PeerLinkState.Up);
        if (IsStopped || shown != clusterId())
        {
            Relink(); // whoever asked for that while the link was being made did not find it
        }

        ConnectionEnd end = await await Task.WhenAny(connections.Select(connection => connection.Ended));
        up = null;
        if (end != ConnectionEnd.EndedHere)
        {
            Tell(end == ConnectionEnd.Silent ? PeerLinkState.Silent : PeerLinkState.Closed);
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
            DialOutcome outcome = await dialer.DialAsync(Address.Host, Address.Port, HelloPurpose.Link, channel, link, Address.Node, stopping.Token);
            if (outcome is not { Wire: { } wire, Identity: { } peer } || (made.Count > 0 && made[0].Peer.Incarnation != peer.Incarnation))
            {
                if (outcome.Wire is { } unused)
                {
                    await unused.DisposeAsync(); // another process than a moment ago
                }

                await DisposeAsync(made);
                Report(outcome);
                return (null, outcome.Result == DialResult.Refused ? PeerLinkState.Refused : PeerLinkState.Silent);
            }

            // Only replies come back on this connection.
            made.Add(
                new PeerConnection(wire, channel, peer, sharesCluster: false, ReplyReceiver.Instance, log) { Secret = outcome.Secret });
            hasAuthenticated = outcome.Secret is not null;
            incarnation = peer.Incarnation;
            level = (byte)peer.Features;
        }

        return ([.. made], PeerLinkState.Up);
    }

    private void Report(DialOutcome outcome)
    {
        if (outcome.Result != DialResult.Rejected)
        {
            Log.DialFailed(log, Address.Node, Address.Endpoint, outcome.Detail);
        }
        else if (said.IsNews($"{Address.Endpoint} {outcome.Detail}"))
        {
            Log.RefusedByPeer(log, Address.Node, Address.Endpoint, outcome.Reason, outcome.Detail);
        }
    }

    private void Tell(PeerLinkState state)
    {
        if (!observers.Tell(new PeerLinkChange(Address.Node, incarnation, state), this))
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

    private async Task<TimeSpan> PauseAsync(TimeSpan backoff)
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

    private static async Task DisposeAsync(IReadOnlyList<PeerConnection> connections)
    {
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
