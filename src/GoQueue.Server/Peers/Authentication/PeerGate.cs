using GoQueue.Server.Configuration.Credentials;

namespace GoQueue.Server.Peers.Authentication;

/// <summary>Decides which peer connections this node keeps, in both directions (docs/adr/0056). Safe for concurrent use.</summary>
/// <param name="secrets">Null if no cluster secret is configured.</param>
/// <param name="needsSecret">False if the port needs no credential, or if mutual TLS already authenticates every connection.</param>
internal sealed class PeerGate(ClusterSecretFile? secrets, bool needsSecret)
{
    private volatile bool isMigrating;

    /// <summary>Accepts every connection.</summary>
    public static PeerGate Open { get; } = new(null, needsSecret: false);

    public ClusterSecretFile? Secrets => secrets;

    /// <summary>
    /// True while the cluster has members that were running without a credential and have not authenticated yet. Unauthenticated
    /// connections are kept during that time, but they cannot add a node to the cluster.
    /// </summary>
    public bool IsMigrating
    {
        get => isMigrating;
        set => isMigrating = value;
    }

    /// <param name="proven">The secret that the other side proved to know; null if it proved none.</param>
    public bool IsAuthenticated(ClusterSecret? proven) => proven is null ? !needsSecret : !proven.IsRevoked;

    /// <inheritdoc cref="IsAuthenticated"/>
    public bool Allows(ClusterSecret? proven) => IsAuthenticated(proven) || (proven is null && isMigrating);
}
