namespace GoQueue.Server.Peers.Connections;

/// <summary>Why a connection ended, from this node's perspective.</summary>
internal enum ConnectionEnd
{
    /// <summary>The connection is still open.</summary>
    None = 0,

    /// <summary>The other end closed or reset it.</summary>
    ClosedByPeer,

    /// <summary>No data arrived within the timeout.</summary>
    Silent,

    /// <summary>The other end broke the protocol.</summary>
    Violation,

    /// <summary>This side ended it.</summary>
    EndedHere,
}
