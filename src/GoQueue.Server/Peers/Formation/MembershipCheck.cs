using GoQueue.Consensus.Formation;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Quorum;
using GoQueue.Server.Peers.Protocol;

namespace GoQueue.Server.Peers.Formation;

/// <summary>Compares this node's membership and the advertised peer addresses with the running cluster. A sound cluster causes no calls.</summary>
internal sealed class MembershipCheck(
    PeerTransport transport,
    QuorumMember self,
    IMetadataLog metadata,
    IMetadataQuorum quorum,
    TimeProvider time
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (!transport.IsDuplicate)
            {
                await Task.Delay(Interval, time, cancellationToken);
                string? removal = quorum.Status.Leader is null
                    ? await ClusterJoining.FindRemovalAsync(transport, self, transport.Connected.Keys, cancellationToken)
                    : null;
                if (!transport.IsDuplicate)
                {
                    transport.Conflicts.Exclusion = removal;
                }

                await Task.WhenAll(metadata.Image.Brokers.Select(broker => CheckAddressAsync(broker, cancellationToken)));
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The node is stopping.
        }
    }

    private async Task CheckAddressAsync(BrokerImage broker, CancellationToken cancellationToken)
    {
        (string host, int port) = broker.Endpoints.Peer;
        if (
            broker.IsFenced
            || port == 0
            || transport.Connected.GetValueOrDefault(broker.Node) is not { } used
            || (used.Host, used.Port) == (host, port)
        )
        {
            return;
        }

        Result<PeerIdentity> probed = await transport.ProbeAsync(host, port, cancellationToken);
        if (!probed.IsOk || probed.Value.Node != broker.Node)
        {
            transport.Conflicts.Report(
                $"node {broker.Node} does not respond at its advertised address {broker.Endpoints.Peer}, so clients may not reach it: "
                    + "correct its DNS record, or its options peers and advertise.peer",
                Interval
            );
        }
    }
}
