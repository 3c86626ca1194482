namespace GoQueue.Broker.Groups;

/// <summary>A member's in-memory session on the coordinator. A new coordinator gives every member a full session timeout.</summary>
internal sealed class Session
{
    /// <summary>The time of the last heartbeat.</summary>
    public TimeSpan LastHeartbeat { get; set; }

    /// <summary>Whether this static member has left temporarily. It keeps its partitions until the session expires (G7).</summary>
    public bool HasLeft { get; set; }

    /// <summary>The group epoch of the oldest unconfirmed revocation; 0 if none.</summary>
    public int RevokedAt { get; set; }

    /// <summary>When the oldest unconfirmed revocation was first seen.</summary>
    public TimeSpan RevokedSince { get; set; }
}
