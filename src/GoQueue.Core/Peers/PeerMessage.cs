namespace GoQueue.Core.Peers;

/// <summary>A message received from another node.</summary>
/// <param name="From">The sender, as established by the handshake.</param>
/// <param name="Incarnation">Identifies the sender's data directory. A changed value means that the sender has lost its data.</param>
/// <param name="Payload">
/// Valid until the handler returns or, for a call, until its task completes. Retain the buffer to keep it longer.
/// </param>
public readonly record struct PeerMessage(NodeId From, Guid Incarnation, SharedBuffer Payload);

/// <summary>The reply to a call: a head, followed on the wire by slices of shared buffers that are sent without copying.</summary>
/// <param name="Head">The transport takes ownership of this reference.</param>
/// <param name="Body">The slices, or null. The transport takes ownership of one reference per slice.</param>
public readonly record struct PeerReply(SharedBuffer Head, IReadOnlyList<BufferSlice>? Body = null);

/// <summary>The address of a node's peer port.</summary>
/// <param name="Host">A DNS name or an IP address.</param>
/// <param name="Port">1 to 65535.</param>
public sealed record PeerAddress(NodeId Node, string Host, int Port)
{
    /// <summary>The host and port as one string.</summary>
    public string Endpoint => HostPort.Text(Host, Port);
}

/// <summary>A change of a link's state: the link came up, or went down for the given reason.</summary>
public readonly record struct PeerLinkChange(NodeId Peer, Guid Incarnation, PeerLinkState State);

/// <summary>The state of a link.</summary>
public enum PeerLinkState
{
    /// <summary>The handshake is complete, and messages can be sent.</summary>
    Up,

    /// <summary>
    /// The peer closed or reset the connection, which suggests that its process has exited. The transport reconnects immediately.
    /// </summary>
    Closed,

    /// <summary>A connection attempt was refused. No process is listening, so the peer is down.</summary>
    Refused,

    /// <summary>Nothing was received within the timeout. The peer may be slow, paused or partitioned.</summary>
    Silent,
}
