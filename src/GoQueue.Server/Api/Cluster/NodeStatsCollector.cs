using Google.Protobuf;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Server.Configuration;
using GoQueue.Server.Configuration.Credentials;
using GoQueue.Server.Peers;
using GoQueue.Server.Runtime;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Cluster;

/// <summary>
/// Collects each node's version, disk usage and warnings as fields of <see cref="V1.Broker"/>. The fields stay unset for nodes that do not respond,
/// including older versions.
/// </summary>
internal sealed class NodeStatsCollector(ServerOptions options, CertificateWatch certificates, IdentityConflicts conflicts, BrokerPorts own)
{
    /// <summary>A short timeout, because operators list nodes most often when one is down.</summary>
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(1);

    private IPeerTransport? peers;

    public void Join(IPeerTransport transport)
    {
        peers = transport;
        transport.OnCall(PeerMessageKind.NodeFigures, (_, _) => new(new PeerReply(SharedBuffer.CopyOf(LocalStats().ToByteArray()))));
    }

    /// <summary>Queries all unfenced nodes concurrently and fills in their fields.</summary>
    public Task CompleteAsync(IEnumerable<V1.Broker> brokers, CancellationToken cancellationToken) =>
        Task.WhenAll(
            brokers
                .Where(static broker => broker.State != V1.BrokerState.Fenced)
                .Select(async broker =>
                {
                    if (broker.Node == options.NodeId.Value)
                    {
                        broker.MergeFrom(LocalStats());
                    }
                    else if (
                        peers is not null
                        && (
                            await peers.CallAsync(
                                new NodeId(broker.Node),
                                PeerMessageKind.NodeFigures,
                                PeerChannel.Bulk,
                                SharedBuffer.CopyOf([]),
                                QueryTimeout,
                                cancellationToken
                            )
                        ).TryGet(out SharedBuffer? response, out _)
                    )
                    {
                        using (response)
                        {
                            broker.MergeFrom(response.Span);
                        }
                    }
                })
        );

    private V1.Broker LocalStats()
    {
        DriveInfo disk = new(Path.GetFullPath(options.DataDirectory));
        string[] unseeded =
            options.Cluster.IsAlone && own.IfOpen?.Quorum?.Status.Members.Count > 1
                ?
                [
                    $"node {options.NodeId} would form a second cluster after the loss of its disk: add peers or seed-dns to its configuration, and restart it",
                ]
                : [];
        return new V1.Broker
        {
            Version = Product.Version,
            DiskFreeBytes = disk.AvailableFreeSpace,
            DiskBytes = disk.TotalSize,
            CertificateWarnings = { certificates.ExpiryWarnings() },
            IdentityWarnings = { conflicts.Warnings(), unseeded },
        };
    }
}
