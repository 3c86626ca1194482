using System.Net;
using System.Security.Authentication;
using GoQueue.Server.Configuration.Credentials;
using GoQueue.Server.Peers.Authentication;
using GoQueue.Server.Peers.Connections;
using GoQueue.Server.Peers.Protocol;
using GoQueue.Server.Runtime;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Options;

namespace GoQueue.Server.Peers.Links;

/// <summary>
/// Listens on the peer port. Uses Kestrel's socket transport outside the web server, because peers must reach this node before its broker
/// opens and until it has handed over its work, whereas the web server stops first.
/// </summary>
internal sealed class PeerListener(
    PeerTransportOptions options,
    Func<PeerIdentity> self,
    PeerHandlers handlers,
    InboundLinks links,
    Action<Hello, string> onLink,
    Action<Hello, string, HandshakeRejectionReason> onRejection,
    TimeProvider time,
    ILoggerFactory logging
) : IAsyncDisposable
{
    private readonly ILogger log = logging.CreateLogger("GoQueue.Peers");
    private readonly OncePerMinute logThrottle = new(time);
    private readonly CancellationTokenSource stopping = new();
    private readonly Lock gate = new();
    private readonly HashSet<Task> serving = [];
    private IConnectionListener? listener;
    private Task accepting = Task.CompletedTask;

    public IPEndPoint Endpoint => (IPEndPoint)(listener ?? throw new InvalidOperationException("the peer port is not open")).EndPoint;

    /// <exception cref="IOException">The address is in use or is not local.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        SocketTransportFactory sockets = new(
            Options.Create(
                new SocketTransportOptions
                {
                    NoDelay = true,
                    MaxReadBufferSize = 1 << 20,
                    UnsafePreferInlineScheduling = true, /* handlers do not block */
                }
            ),
            logging
        );
        DescriptorReservingTransport factory = new(sockets, FileDescriptorBudget.OfThisProcess(0).HighestOfConnection);
        try
        {
            listener = await factory.BindAsync(options.Listen, cancellationToken);
        }
        catch (AddressInUseException inUse)
        {
            throw new IOException($"Failed to bind to {options.Listen} (peer-port): address already in use.", inUse);
        }
        catch (System.Net.Sockets.SocketException failure)
        {
            throw new IOException($"Failed to bind to {options.Listen} (peer-port): {failure.Message}.", failure);
        }

        accepting = Task.Run(AcceptAsync, CancellationToken.None);
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        if (listener is { } open)
        {
            await open.UnbindAsync(CancellationToken.None);
            await accepting;
            links.EndAll();
            await Task.WhenAll(Serving());
            await open.DisposeAsync();
        }
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (await listener!.AcceptAsync(CancellationToken.None) is { } connection)
            {
                Task task = Task.Run(() => ServeAsync(connection));
                lock (gate)
                {
                    serving.Add(task);
                }

                _ = task.ContinueWith(Ended, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            }
        }
        catch (Exception failure)
        {
            Log.ListenerFailed(log, failure);
        }
    }

    private void Ended(Task task)
    {
        lock (gate)
        {
            serving.Remove(task);
        }
    }

    private Task[] Serving()
    {
        lock (gate)
        {
            return [.. serving];
        }
    }

    /// <summary>Serves one connection until it closes. Never throws.</summary>
    private async Task ServeAsync(ConnectionContext accepted)
    {
        PeerWire wire = ListenedWire.Of(accepted);
        PeerConnection? connection = null;
        try
        {
            (wire, connection) = await GreetAsync(wire);
            if (connection is not null)
            {
                connection.Run();
                await connection.Ended;
            }
        }
        catch (AuthenticationException failure)
        {
            LogUnknownClient(wire, $"TLS: {PeerTls.ReasonOf(failure)}");
        }
        catch (OperationCanceledException)
        {
            if (!stopping.IsCancellationRequested)
            {
                LogUnknownClient(wire, $"the handshake did not complete within {options.HandshakeTimeout.TotalSeconds} s");
            }
        }
        catch (Exception)
        {
            // The connection broke during the handshake; the peer retries.
        }

        if (connection is not null)
        {
            links.Remove(connection);
            await connection.DisposeAsync();
        }
        else
        {
            await wire.DisposeAsync();
        }
    }

    private async Task<(PeerWire Wire, PeerConnection? Connection)> GreetAsync(PeerWire wire)
    {
        using CancellationTokenSource timeout = new(options.HandshakeTimeout, time);
        using CancellationTokenSource limited = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token, timeout.Token);
        if (options.Tls is { } tls)
        {
            wire = new StreamWire(await tls.AcceptAsync(new WireStream(wire), limited.Token), wire);
        }

        HandshakeRead<Hello> read = await Handshake.ReadHelloAsync(wire, limited.Token);
        if (read.Greeting is not { } hello)
        {
            if (read.Reason != HandshakeRejectionReason.None)
            {
                await RefuseAsync(wire, read.Reason, read.Problem, wire.Remote);
            }
            else if (read.Problem.Length > 0)
            {
                LogUnknownClient(wire, read.Problem);
            }

            return (wire, null);
        }

        // Authentication comes first: every other response reveals this node's id, incarnation or cluster.
        string caller = $"{hello.Sender.Node} at {wire.Remote}";
        (ClusterSecret? proven, string? failure) = await AuthenticateAsync(wire, hello, read.Bytes!, limited.Token);
        if (failure is not null)
        {
            await RefuseAsync(wire, HandshakeRejectionReason.Unauthenticated, failure, caller);
            return (wire, null);
        }

        PeerIdentity own = self();
        PeerConnection connection = new(wire, hello.Channel, hello.Sender, hello.Sender.ClusterId == own.ClusterId, handlers, log)
        {
            Secret = proven,
        };
        (HandshakeRejectionReason Reason, string Detail) rejection = CheckHello(hello, own);
        bool isLink = hello.Purpose == HelloPurpose.Link;
        if (rejection.Reason == HandshakeRejectionReason.None && isLink)
        {
            rejection = links.Admit(hello, connection);
        }

        if (rejection.Reason != HandshakeRejectionReason.None)
        {
            if (options.Gate.IsAuthenticated(proven))
            {
                onRejection(hello, wire.Remote, rejection.Reason);
            }

            await RefuseAsync(wire, rejection.Reason, rejection.Detail, caller);
            return (wire, null);
        }

        try
        {
            // The version ranges overlap, or parsing would have failed.
            ushort version = Greeting.Choose(hello.LowestVersion, hello.HighestVersion) ?? Greeting.Version;
            await Handshake.SendAsync(wire, Greeting.Write(new Welcome(version, own, HandshakeRejectionReason.None, string.Empty)));
        }
        catch
        {
            links.Remove(connection);
            throw;
        }

        if (own != self())
        {
            connection.End(ConnectionEnd.EndedHere); // the reconnect after a change of identity missed this connection
        }

        if (isLink && hello.Channel == Core.Peers.PeerChannel.Control)
        {
            onLink(hello, wire.Remote);
        }

        return (wire, isLink ? connection : null);
    }

    /// <summary>Returns the secret that the caller proved, if any, and the reason if the caller must be rejected.</summary>
    private async Task<(ClusterSecret? Proven, string? Failure)> AuthenticateAsync(
        PeerWire wire,
        Hello hello,
        byte[] helloBytes,
        CancellationToken cancellationToken
    )
    {
        if (hello.Sender.HasSecret && options.Gate.Secrets is { } secrets)
        {
            ClusterSecret? proven = await SecretExchange.ChallengeAsync(wire, helloBytes, secrets.Current, cancellationToken);
            return (
                proven,
                proven is null ? $"the two nodes have no cluster secret in common; {PeerIdentityCheck.HowToAuthenticate}" : null
            );
        }

        bool isAllowed =
            options.Gate.Allows(null) || PeerIdentityCheck.IsOwnProbe(self(), hello.Sender, hello.Purpose == HelloPurpose.Probe);
        return (null, isAllowed ? null : $"this peer port requires a credential; {PeerIdentityCheck.HowToAuthenticate}");
    }

    private (HandshakeRejectionReason Reason, string Detail) CheckHello(Hello hello, PeerIdentity own)
    {
        if (Serving().Length > PeerLimits.MaxConnections)
        {
            return (
                HandshakeRejectionReason.Overloaded,
                $"node {own.Node} has reached its limit of {PeerLimits.MaxConnections} peer connections"
            );
        }

        if (hello.Expected is { } expected && expected != own.Node)
        {
            return (
                HandshakeRejectionReason.WrongNode,
                $"expected node {expected}, but the address belongs to node {own.Node}; correct the peer addresses"
            );
        }

        return PeerIdentityCheck.Check(own, hello.Sender, hello.Purpose == HelloPurpose.Probe);
    }

    private async Task RefuseAsync(PeerWire wire, HandshakeRejectionReason reason, string detail, string caller)
    {
        if (logThrottle.ShouldLog($"{caller[..Math.Max(0, caller.LastIndexOf(':'))]} {reason}")) // the port differs at every attempt
        {
            Log.RefusedConnection(log, caller, reason, detail);
        }

        await Handshake.SendAsync(wire, Greeting.Write(new Welcome(0, null, reason, detail)));
    }

    private void LogUnknownClient(PeerWire wire, string detail)
    {
        if (logThrottle.ShouldLog(wire.Remote[..Math.Max(0, wire.Remote.LastIndexOf(':'))] + detail))
        {
            Log.StrangerClosed(log, wire.Remote, detail);
        }
    }
}
