using GoQueue.Consensus;
using GoQueue.Consensus.Formation;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Configuration;
using GoQueue.Server.Peers.Authentication;
using GoQueue.Server.Runtime;
using GoQueue.Storage.Directories;

namespace GoQueue.Server.Peers.Formation;

/// <summary>
/// Decides whether the peer port requires a credential, and reports the port while it does not (docs/adr/0056).
/// Call <see cref="Open"/> before the port listens, and <see cref="WatchAsync"/> once the metadata log is open.
/// </summary>
/// <remarks>
/// <code>
/// auth off and no secret                         -> open
/// empty data directory, or the marker exists     -> enforced
/// existing data, no other member                 -> enforced
/// existing data, other members                   -> migrating
/// migrating --every member has authenticated-->  enforced; the marker is written, so a restart does not reopen the port
/// </code>
/// </remarks>
internal sealed class PeerPortGuard(ServerOptions options, TimeProvider time, ILoggerFactory logging)
{
    /// <summary>An empty file in the data directory. A node that has it never accepts an unauthenticated peer.</summary>
    public const string MarkerName = "peer-auth.required";

    private static readonly TimeSpan CheckEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>A changed secret file takes effect after two reads.</summary>
    private static readonly TimeSpan ReloadEvery = TimeSpan.FromSeconds(1);

    private readonly ILogger log = logging.CreateLogger("GoQueue.Formation");
    private readonly bool isGuarded = options.Access.IsOn || options.ClusterSecrets is not null;
    private readonly bool hasTls = options.Tls.Peer is not null;
    private volatile PeerGate gate = PeerGate.Open;
    private volatile NodeId[] unauthenticated = [];
    private bool hasMarker;

    /// <param name="record">The formation record of the data directory, if it has one.</param>
    /// <param name="isNew">The data directory belongs to no cluster yet.</param>
    /// <exception cref="StartupException">The node has to reach other nodes, and has no credential to do so.</exception>
    public PeerGate Open(ILogDirectory directory, FormationRecord? record, bool isNew)
    {
        hasMarker = directory.Exists(MarkerName);
        if (!isGuarded)
        {
            RemoveMarker(directory);
            return gate;
        }

        if ((isNew || hasMarker) && !hasTls && options.ClusterSecrets is null && ExpectsOtherNodes())
        {
            throw new StartupException(
                ExitCodes.BadConfiguration,
                "auth.enabled is set, so the nodes of a cluster must authenticate each other. Set peer-auth.secret-file to a file with "
                    + "the same secret on every node (create one with 'openssl rand -base64 32'), or configure peer-tls."
            );
        }

        if (isNew)
        {
            WriteMarker(directory);
        }

        bool hasOtherMembers =
            record is not null && record.Genesis.Voters.Concat(record.Genesis.Learners).Any(member => member.Node != options.NodeId);
        gate = new PeerGate(options.ClusterSecrets, needsSecret: !hasTls) { IsMigrating = !hasMarker && !hasTls && hasOtherMembers };
        return gate;
    }

    /// <summary>Follows the membership until the port is closed permanently, or until cancelled.</summary>
    public async Task WatchAsync(ILogDirectory directory, PeerTransport transport, RaftMetadataLog metadata, CancellationToken stopping)
    {
        bool hasWarned = false;
        try
        {
            while (isGuarded && !hasMarker)
            {
                FollowMembers(directory, transport, metadata);
                if (gate.IsMigrating && !hasWarned)
                {
                    hasWarned = true;
                    Log.PeerPortOpen(log, OpenPortWarning());
                }

                await Task.Delay(CheckEvery, time, stopping);
            }
        }
        catch (OperationCanceledException)
        {
            // The node is stopping.
        }
    }

    /// <summary>Reloads the secret file until cancelled.</summary>
    public async Task ReloadAsync(CancellationToken stopping)
    {
        try
        {
            while (options.ClusterSecrets is { } secrets)
            {
                await Task.Delay(ReloadEvery, time, stopping);
                secrets.Reload(log);
            }
        }
        catch (OperationCanceledException)
        {
            // The node is stopping.
        }
    }

    /// <summary>For the health endpoints. A warning does not make the cluster unhealthy.</summary>
    public IEnumerable<string> Warnings()
    {
        if (gate.IsMigrating)
        {
            yield return OpenPortWarning();
        }

        if (options.ClusterSecrets?.Problem is { } problem)
        {
            yield return $"peer-auth.secret-file cannot be used, and node {options.NodeId} keeps its previous secrets: {problem}";
        }
    }

    private string OpenPortWarning() =>
        $"the peer port of node {options.NodeId} is open: any host that can reach it has full access to the cluster. "
        + (
            options.ClusterSecrets is null
                ? "Set peer-auth.secret-file on every node and restart the nodes one at a time, or configure peer-tls"
                : "It closes when every node has authenticated with the cluster secret"
                    + (unauthenticated is { Length: > 0 } waiting ? $"; waiting for {string.Join(", ", waiting)}" : string.Empty)
        );

    private bool ExpectsOtherNodes() =>
        options.Cluster.Peers.Any(peer => peer.Node != options.NodeId) || options.Cluster is { SeedDns: not null, ExpectedNodes: > 1 };

    private void FollowMembers(ILogDirectory directory, PeerTransport transport, RaftMetadataLog metadata)
    {
        // The level is read first: the membership that is read after it is at least as recent.
        bool mayWriteMarker = metadata.Image is { Level: >= FeatureLevel.PeerAuthentication, ClusterId: not null };
        unauthenticated =
        [
            .. metadata
                .Status.Members.Select(static member => member.Member.Node)
                .Union(metadata.Image.Brokers.Select(static broker => broker.Node))
                .Where(node => node != options.NodeId && !hasTls && !transport.HasAuthenticated(node)),
        ];
        gate.IsMigrating = unauthenticated.Length > 0;
        if (gate.IsMigrating || !mayWriteMarker)
        {
            return;
        }

        try
        {
            WriteMarker(directory);
            Log.PeerPortClosed(log);
        }
        catch (IOException)
        {
            // The disk is full or failing, which the node reports elsewhere. The port is closed, and the next check tries again.
        }
    }

    private void WriteMarker(ILogDirectory directory)
    {
        if (!directory.Exists(MarkerName))
        {
            using ILogFile marker = directory.Create(MarkerName);
            marker.Flush();
        }

        directory.Sync();
        hasMarker = true;
    }

    private void RemoveMarker(ILogDirectory directory)
    {
        if (hasMarker)
        {
            directory.Delete(MarkerName);
            directory.Sync();
        }
    }
}
