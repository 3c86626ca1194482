using GoQueue.Consensus;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Server.Peers.Formation;

/// <summary>
/// Maintains the transport's peer list: all quorum members and registered brokers. Addresses come, in order of preference, from the
/// registration, the configured list, and the quorum or else the genesis. The transport gets all of them, because a node that moved can
/// update its registration only after a majority has reconnected.
/// </summary>
/// <param name="contacts">The cluster's nodes that this node has discovered, or that have connected to it.</param>
internal sealed class PeerDirectory(
    IPeerTransport transport,
    IReadOnlyList<PeerAddress> configured,
    Genesis genesis,
    IMetadataLog metadata,
    IMetadataQuorum quorum,
    Guid incarnation,
    Func<IEnumerable<PeerAddress>> contacts,
    TimeProvider time
)
{
    private static readonly TimeSpan UpdateDelay = TimeSpan.FromMilliseconds(20);

    /// <summary>The leader may connect only after its DNS cache has the new address of a replaced node.</summary>
    private static readonly TimeSpan CallerInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Runs until cancelled, or until the log is closed.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<PeerAddress> last = [];
        try
        {
            while (true)
            {
                MetadataImage image = metadata.Image;
                QuorumStatus status = quorum.Status;
                IReadOnlyList<PeerAddress> now = List(image, status);
                if (!now.SequenceEqual(last))
                {
                    last = now;
                    transport.SetPeers(now);
                }

                using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
                Task imageChange = metadata.WaitForChangeAsync(image.Version, either.Token).AsTask();
                Task statusChange = quorum.WaitForStatusChangeAsync(status.Sequence, either.Token).AsTask();
                Task nextCaller = Task.Delay(IsJoining(image, status) ? CallerInterval : Timeout.InfiniteTimeSpan, time, either.Token);
                await Task.WhenAny(imageChange, statusChange, nextCaller);
                await either.CancelAsync();
                await Task.WhenAll(Ended(imageChange), Ended(statusChange));
                cancellationToken.ThrowIfCancellationRequested();
                await Task.Delay(UpdateDelay, time, cancellationToken); // there can be thousands of images per second
                ObjectDisposedException.ThrowIf(imageChange.Exception?.InnerException is ObjectDisposedException, metadata);
            }
        }
        catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
        {
            // The node is stopping.
        }
    }

    private IReadOnlyList<PeerAddress> List(MetadataImage image, QuorumStatus status)
    {
        // Use the genesis only until the log defines the membership, so that removed nodes are no longer contacted.
        IEnumerable<QuorumMember> members =
            status.Members.Count > 0 ? status.Members.Select(member => member.Member) : genesis.Voters.Concat(genesis.Learners);
        IEnumerable<PeerAddress> registered = image
            .Brokers.Where(broker => broker.Endpoints.Peer.Port > 0)
            .Select(broker => new PeerAddress(broker.Node, broker.Endpoints.Peer.Host, broker.Endpoints.Peer.Port));

        // A node that joins with an empty log knows only old members, which may not include the current leader. The leader waits for a
        // response to its first message, and responding requires a connection to the leader.
        IEnumerable<PeerAddress> calling = IsJoining(image, status) ? contacts() : [];
        return
        [
            .. registered,
            .. configured,
            .. members.Select(member => new PeerAddress(member.Node, member.Host, member.Port)),
            .. calling,
        ];
    }

    private bool IsJoining(MetadataImage image, QuorumStatus status) =>
        image.Version == 0 || status.Members.All(member => member.Member.Incarnation != incarnation);

    private static async Task Ended(Task task) => await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
