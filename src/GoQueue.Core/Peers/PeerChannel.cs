namespace GoQueue.Core.Peers;

/// <summary>
/// The priority class of a message. Each channel has its own bounded queues on every link, so bulk data never delays a heartbeat.
/// </summary>
public enum PeerChannel : byte
{
    /// <summary>Raft messages and heartbeats, which are small and sent first.</summary>
    Control = 0,

    /// <summary>Requests that a caller is waiting for: proposals, forwarded calls and lookups.</summary>
    Request = 1,

    /// <summary>Replicated data, snapshots, shipped segments.</summary>
    Bulk = 2,
}
