using GoQueue.Core;

namespace GoQueue.Replication;

/// <content>
/// Decides when a lagging follower copies whole sealed segments instead of fetching batches (ADR 0014). The leader offers a segment only
/// after validating the follower's position, so the logs do not diverge (E6). The follower installs it only at its log end and in the epoch
/// of the offer. A leader never truncates within an epoch, so the segment equals what fetching would return.
/// </content>
public sealed partial class PartitionReplica
{
    /// <summary>On the leader, returns whether a follower that lags by this many sealed segments should copy one.</summary>
    /// <param name="sealedAhead">Sealed segments from the follower's end on; 0 when none begins exactly there.</param>
    public bool OffersSegments(int sealedAhead) =>
        Role == ReplicaRole.Leader && options.ShipBehindSegments is { } most && sealedAhead > most;

    /// <summary>
    /// On a follower, returns whether a segment offered in <paramref name="epoch"/> that starts at <paramref name="baseOffset"/> can be
    /// installed now.
    /// </summary>
    public bool MayAdopt(LeaderEpoch epoch, Offset baseOffset) =>
        Role == ReplicaRole.Follower && Epoch == epoch && LogEnd == baseOffset && DurableEnd == baseOffset;
}
