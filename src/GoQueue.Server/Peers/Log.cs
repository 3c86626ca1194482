using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Peers.Protocol;

namespace GoQueue.Server.Peers;

/// <summary>Log messages about other nodes, ids 1100 to 1199.</summary>
internal static partial class Log
{
    [LoggerMessage(1100, LogLevel.Information, "Link to {Peer} ({Address}, incarnation {Incarnation}) is up")]
    public static partial void LinkUp(ILogger log, NodeId peer, string address, Guid incarnation);

    [LoggerMessage(1101, LogLevel.Information, "Link to {Peer} ({Address}) is down: {State}")]
    public static partial void LinkDown(ILogger log, NodeId peer, string address, PeerLinkState state);

    [LoggerMessage(1102, LogLevel.Warning, "The handshake with node {Peer} at {Address} failed: {Reason}: {Detail}")]
    public static partial void RefusedByPeer(ILogger log, NodeId peer, string address, HandshakeRejectionReason reason, string detail);

    [LoggerMessage(1103, LogLevel.Warning, "Rejected a peer connection from {Remote}: {Reason}: {Detail}")]
    public static partial void RefusedConnection(ILogger log, string remote, HandshakeRejectionReason reason, string detail);

    [LoggerMessage(1104, LogLevel.Warning, "Closed a connection from {Remote} to the peer port: {Detail}")]
    public static partial void StrangerClosed(ILogger log, string remote, string detail);

    [LoggerMessage(
        1105,
        LogLevel.Warning,
        "Peer {Peer} ({Remote}, channel {Channel}) violated the protocol and was disconnected: {Problem}"
    )]
    public static partial void ProtocolViolated(ILogger log, NodeId peer, string remote, PeerChannel channel, string problem);

    [LoggerMessage(1106, LogLevel.Error, "The connection to {Peer} on channel {Channel} failed with an internal error")]
    public static partial void ConnectionFailed(ILogger log, NodeId peer, PeerChannel channel, Exception failure);

    [LoggerMessage(1107, LogLevel.Error, "The handler for {Kind} from {Peer} failed")]
    public static partial void HandlerFailed(ILogger log, PeerMessageKind kind, NodeId peer, Exception failure);

    [LoggerMessage(
        1108,
        LogLevel.Warning,
        "Dropped a {Kind} message of {Length} bytes to {Peer}: the limit of channel {Channel} is {Most}"
    )]
    public static partial void MessageTooLarge(ILogger log, PeerMessageKind kind, long length, NodeId peer, PeerChannel channel, int most);

    [LoggerMessage(1109, LogLevel.Debug, "Cannot connect to {Peer} at {Address}: {Problem}")]
    public static partial void DialFailed(ILogger log, NodeId peer, string address, string problem);

    [LoggerMessage(1110, LogLevel.Error, "The peer listener failed and no longer accepts connections")]
    public static partial void ListenerFailed(ILogger log, Exception failure);

    [LoggerMessage(1111, LogLevel.Information, "Reconnecting to the other nodes with cluster id {ClusterId}")]
    public static partial void ClusterSet(ILogger log, string clusterId);

    [LoggerMessage(1112, LogLevel.Error, "A handler of link state changes failed")]
    public static partial void ObserverFailed(ILogger log, Exception failure);

    [LoggerMessage(1113, LogLevel.Error, "This node is not part of its cluster: {Reason}")]
    public static partial void Excluded(ILogger log, string reason);
}
