using System.Net.Sockets;
using System.Security.Authentication;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Configuration.Credentials;
using GoQueue.Server.Peers.Authentication;
using GoQueue.Server.Peers.Connections;
using GoQueue.Server.Peers.Protocol;

namespace GoQueue.Server.Peers.Links;

/// <summary>The result of a connection attempt.</summary>
internal enum DialResult
{
    Connected,

    /// <summary>The connection was refused; no process is listening.</summary>
    Refused,

    /// <summary>The attempt timed out or was interrupted, so the peer's state is unknown.</summary>
    Unanswered,

    /// <summary>The peer rejected this node, or is not the expected node.</summary>
    Rejected,
}

internal sealed record DialOutcome(
    DialResult Result,
    PeerWire? Wire,
    PeerIdentity? Identity,
    HandshakeRejectionReason Reason,
    string Detail
)
{
    /// <summary>The cluster secret that the other side proved; null if it proved none.</summary>
    public ClusterSecret? Secret { get; init; }
}

/// <summary>Connects to other nodes and performs the handshake.</summary>
/// <param name="isMember">Whether a node is a member of this node's quorum.</param>
internal sealed class Dialer(PeerTransportOptions options, Func<PeerIdentity> self, Func<NodeId, bool> isMember, TimeProvider time)
{
    public async Task<DialOutcome> DialAsync(
        string host,
        int port,
        HelloPurpose purpose,
        PeerChannel channel,
        ulong link,
        NodeId? expected,
        CancellationToken cancellationToken
    )
    {
        using CancellationTokenSource timeout = new(options.HandshakeTimeout, time);
        using CancellationTokenSource limited = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        PeerWire? wire = null;
        try
        {
            await socket.ConnectAsync(host, port, limited.Token);
            wire = new SocketWire(socket);
            if (options.Tls is { } tls)
            {
                wire = new StreamWire(await tls.ConnectAsync(new WireStream(wire), host, limited.Token), wire);
            }

            PeerIdentity own = self();
            if (expected is { } callee && isMember(callee))
            {
                own = own with { Features = own.Features | PeerIdentity.CallsMemberFeature };
            }

            byte[] hello = Greeting.Write(new Hello(Greeting.LowestVersion, Greeting.Version, purpose, channel, link, own, expected));
            await Handshake.SendAsync(wire, hello);
            (HandshakeRead<Welcome> welcome, ClusterSecret? proven) = options.Gate.Secrets is { } secrets
                ? await SecretExchange.RespondAsync(wire, hello, secrets.Current, limited.Token)
                : (await Handshake.ReadWelcomeAsync(wire, limited.Token), null);
            DialOutcome outcome = CheckWelcome(welcome, proven, wire, own, expected);
            wire = outcome.Wire is null ? wire : null;
            return outcome;
        }
        catch (SocketException failure) when (wire is null && failure.SocketErrorCode == SocketError.ConnectionRefused)
        {
            return Failed(DialResult.Refused, failure.Message);
        }
        catch (AuthenticationException failure)
        {
            return new DialOutcome(
                DialResult.Rejected,
                null,
                null,
                HandshakeRejectionReason.Malformed,
                $"TLS: {PeerTls.ReasonOf(failure)}"
            );
        }
        catch (Exception failure) when (failure is SocketException or IOException or ObjectDisposedException)
        {
            return Failed(DialResult.Unanswered, failure.Message);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return Failed(DialResult.Unanswered, $"no response within {options.HandshakeTimeout.TotalSeconds} s");
        }
        finally
        {
            await DisposeUnusedAsync();
        }

        async ValueTask DisposeUnusedAsync()
        {
            if (wire is not null)
            {
                await wire.DisposeAsync();
            }
            else if (!socket.Connected)
            {
                socket.Dispose();
            }
        }
    }

    private DialOutcome CheckWelcome(HandshakeRead<Welcome> read, ClusterSecret? proven, PeerWire wire, PeerIdentity own, NodeId? expected)
    {
        if (read.Greeting is not { } welcome)
        {
            return read.Reason == HandshakeRejectionReason.None
                ? Failed(DialResult.Unanswered, "the remote side closed the connection before it responded")
                : new DialOutcome(DialResult.Rejected, null, null, read.Reason, read.Problem);
        }

        if (welcome.Sender is not { } peer)
        {
            return new DialOutcome(DialResult.Rejected, null, null, welcome.Reason, welcome.Detail);
        }

        if (!options.Gate.Allows(proven) && !PeerIdentityCheck.IsOwnProbe(own, peer, isProbe: expected is null))
        {
            string reason =
                $"node {own.Node} requires a credential, and node {peer.Node} proved none; {PeerIdentityCheck.HowToAuthenticate}";
            return new DialOutcome(DialResult.Rejected, null, null, HandshakeRejectionReason.Unauthenticated, reason);
        }

        (HandshakeRejectionReason Reason, string Detail) = PeerIdentityCheck.Check(own, peer, isProbe: expected is null);
        if (Reason == HandshakeRejectionReason.None && expected is { } name && name != peer.Node)
        {
            (Reason, Detail) = (HandshakeRejectionReason.WrongNode, $"the address belongs to node {peer.Node}");
        }

        return Reason == HandshakeRejectionReason.None
            ? new DialOutcome(DialResult.Connected, wire, peer, HandshakeRejectionReason.None, string.Empty) { Secret = proven }
            : new DialOutcome(DialResult.Rejected, null, null, Reason, Detail);
    }

    private static DialOutcome Failed(DialResult result, string detail) => new(result, null, null, HandshakeRejectionReason.None, detail);
}

/// <summary>Validates peer identities during the handshake. Both sides apply the same checks.</summary>
internal static class PeerIdentityCheck
{
    public const string HowToAuthenticate = "give every node the same secret in peer-auth.secret-file, or configure peer-tls";

    /// <summary>A single node without a credential must still find itself through seed-dns. A probe carries no requests.</summary>
    public static bool IsOwnProbe(PeerIdentity own, PeerIdentity other, bool isProbe) =>
        isProbe && own.Node == other.Node && !own.IsOtherProcess(other);

    /// <param name="isProbe">The connection only queries the listener's identity, so a node may be probing its own address.</param>
    public static (HandshakeRejectionReason Reason, string Detail) Check(PeerIdentity own, PeerIdentity other, bool isProbe)
    {
        if (own.ClusterId is { } ours && other.ClusterId is { } theirs && ours != theirs)
        {
            return (
                HandshakeRejectionReason.WrongCluster,
                $"node {other.Node} belongs to cluster {theirs}, node {own.Node} to cluster {ours}"
            );
        }

        if (own.IsOtherFormation(other))
        {
            return (
                HandshakeRejectionReason.WrongCluster,
                $"node {other.Node} and node {own.Node} belong to two clusters that were formed separately with the id {own.ClusterId}"
            );
        }

        if (own.IsDuplicate || other.IsDuplicate)
        {
            return (
                own.IsDuplicate ? HandshakeRejectionReason.WrongNode : HandshakeRejectionReason.SameNodeTwice,
                $"this process of node {(own.IsDuplicate ? own : other).Node} has found another one with its id, and stays out of the cluster"
            );
        }

        if (own.Node != other.Node)
        {
            return (HandshakeRejectionReason.None, string.Empty);
        }

        if (own.IsOtherProcess(other))
        {
            return (
                HandshakeRejectionReason.SameNodeTwice,
                $"two nodes with the same id {own.Node}: their incarnations are {own.Incarnation} and {other.Incarnation}; give each "
                    + "node a unique --node-id"
            );
        }

        return isProbe
            ? (HandshakeRejectionReason.None, string.Empty)
            : (HandshakeRejectionReason.Self, $"node {own.Node} connected to itself; its address is listed under another node's id");
    }
}
