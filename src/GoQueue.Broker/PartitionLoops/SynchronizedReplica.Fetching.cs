using GoQueue.Core;
using GoQueue.Replication;

namespace GoQueue.Broker.PartitionLoops;

/// <content>The fetch exchange between leader and follower.</content>
internal sealed partial class SynchronizedReplica
{
    private const int NotReported = -1;

    private int damageReportedIn = NotReported; // the fetch round that reports the corruption
    private volatile bool hasReportedDamage;

    /// <summary>Whether the leader has confirmed that it knows this replica is corrupt.</summary>
    public bool HasReportedDamage => hasReportedDamage;

    /// <summary>Whether this is a follower whose latest fetch did not report corruption.</summary>
    public bool IsDamageUnreported
    {
        get
        {
            lock (gate)
            {
                return replica.Role == ReplicaRole.Follower && damageReportedIn == NotReported;
            }
        }
    }

    /// <summary>On the leader, handles a follower's fetch position, which proves what the follower stores.</summary>
    /// <param name="firstKept">The first offset that this log still stores.</param>
    public ReplicaEffects Fetched(
        NodeId follower,
        BrokerEpoch brokerEpoch,
        in FetchPosition position,
        Offset firstKept,
        TimeSpan now,
        out FetchVerdict verdict
    )
    {
        lock (gate)
        {
            verdict = replica.Fetched(follower, brokerEpoch, position, firstKept, epochs, now);
            return Settle(verdict.HasMovedHighWatermark);
        }
    }

    /// <summary>
    /// On a follower, returns the next fetch position. Returns null if the replica does not follow that node, has unflushed data or is
    /// being truncated.
    /// </summary>
    /// <param name="from">
    /// The fetcher's leader. A previous leader's fetcher must not start a round, or the current leader's response would be ignored.
    /// </param>
    public FetchPosition? NextFetch(NodeId from, Offset firstKept, bool isStuck, bool isDamaged)
    {
        lock (gate)
        {
            bool mayAsk =
                replica.Role == ReplicaRole.Follower
                && replica.View.Leader == from
                && replica.LogEnd == replica.DurableEnd
                && truncationVersion % 2 == 0;
            if (!mayAsk)
            {
                return null;
            }

            FetchPosition next = replica.NextFetch(firstKept, epochs) with { IsStuck = isStuck, IsDamaged = isDamaged };
            damageReportedIn = isDamaged ? next.Round : NotReported;
            return next;
        }
    }

    /// <summary>On a follower, handles the leader's fetch response.</summary>
    /// <param name="hasData">Whether the response contains batches to append.</param>
    public ReplicaEffects HandleFetchResponse(in PartitionFetchResponse response, bool hasData, Offset firstKept, out FollowerStep step)
    {
        lock (gate)
        {
            hasReportedDamage |=
                response.Error == ErrorCode.CorruptLog
                && damageReportedIn != NotReported
                && response.Round == damageReportedIn
                && response.LeaderEpoch == replica.Epoch;
            step = replica.HandleFetchResponse(response, firstKept, epochs);
            return Settle(step.Move == FollowerMove.Append && !hasData && replica.AdvanceAsFollower());
        }
    }

    /// <summary>See <see cref="PartitionReplica.ValidateReader"/>.</summary>
    public ErrorCode ValidateReader(LeaderEpoch known, Offset from, LeaderEpoch last, out EpochEnd parting)
    {
        lock (gate)
        {
            return replica.ValidateReader(known, from, last, epochs, out parting);
        }
    }

    /// <summary>See <see cref="PartitionReplica.OffersSegments"/>.</summary>
    public bool OffersSegments(int sealedAhead)
    {
        lock (gate)
        {
            return replica.OffersSegments(sealedAhead);
        }
    }

    /// <summary>See <see cref="PartitionReplica.MayAdopt"/>.</summary>
    public bool MayAdopt(LeaderEpoch epoch, Offset baseOffset)
    {
        lock (gate)
        {
            return replica.MayAdopt(epoch, baseOffset);
        }
    }

    /// <summary>See <see cref="CommitProof.WasFollowedAfter"/>.</summary>
    public bool WasFollowedAfter(LeaderEpoch epoch, TimeSpan time)
    {
        lock (gate)
        {
            return proof.WasFollowedAfter(epoch, time);
        }
    }

    /// <summary>See <see cref="PartitionReplica.CatchUpOf"/>.</summary>
    public CatchUpPosition? CatchUpOf(NodeId node, TimeSpan now)
    {
        lock (gate)
        {
            return replica.CatchUpOf(node, now);
        }
    }
}
