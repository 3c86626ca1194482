using GoQueue.Core;

namespace GoQueue.Replication;

/// <content>The leader role: follower progress, the high watermark and read visibility.</content>
public sealed partial class PartitionReplica
{
    private FollowerProgress[] followers = [];
    private int committedInSync = 1;
    private int minInSync = 1;

    /// <summary>The start offset of the current leader epoch.</summary>
    public Offset EpochStart { get; private set; } = Offset.Zero;

    /// <summary>Members of the committed in-sync set.</summary>
    public int InSyncReplicas => committedInSync;

    /// <summary>
    /// Whether the ISR has its minimum size. If not, nothing commits and acks=all is rejected before the append (R2, R10).
    /// </summary>
    public bool HasEnoughInSync => committedInSync >= minInSync;

    /// <summary>
    /// Returns whether fewer ISR members than required are caught up. The ISR shrinks soon afterwards (R9), but not while the quorum is
    /// unavailable. Instead of waiting, the leader rejects acks=all before the append and reports appended batches as having an unknown
    /// outcome.
    /// </summary>
    public bool LacksCaughtUp(TimeSpan now)
    {
        int caughtUp = 1;
        foreach (FollowerProgress follower in followers)
        {
            caughtUp += follower.View.IsInSync && IsCaughtUp(follower, now) ? 1 : 0;
        }

        return caughtUp < minInSync;
    }

    /// <summary>
    /// False until the high watermark covers everything that earlier leaders exposed (R8). Until then, end offset and timestamp queries
    /// return OffsetNotAvailable, so that clients never see the end offset decrease.
    /// </summary>
    public bool KnowsEnd => HighWatermark >= EpochStart;

    /// <summary>Some replica is not in sync.</summary>
    public bool IsUnderReplicated => Role == ReplicaRole.Leader && committedInSync < View.Replicas.Count;

    /// <summary>Returns a follower's catch-up progress, or null if this node is not the leader or has no such follower.</summary>
    public CatchUpPosition? CatchUpOf(NodeId node, TimeSpan now) =>
        Role == ReplicaRole.Leader && Find(node) is { } follower
            ? new CatchUpPosition(follower.DurableEnd, follower.First?.End ?? Offset.None, now - (follower.First?.At ?? now))
            : null;

    /// <summary>
    /// Starts a leader epoch, even if this node led the previous one. The caller must already have recorded the epoch at its log end (E5).
    /// Returns true if the high watermark or log start advanced.
    /// </summary>
    public bool BecomeLeader(PartitionView view, Offset logEnd, Offset durableEnd, TimeSpan now)
    {
        Invariant.Check(view.Leader == Self, "a node leads what the metadata says it leads");
        Invariant.Check(view.LeaderEpoch > Epoch || Role == ReplicaRole.None, "each leadership has an epoch of its own (E1)");
        Take(view);
        Role = ReplicaRole.Leader;
        LogEnd = logEnd;
        DurableEnd = durableEnd;
        EpochStart = logEnd;
        ForgetProposal();
        proposeNotBefore = TimeSpan.MinValue;
        followers = [];
        FollowView(now);
        InitializeLeaderStart();
        foreach (FollowerProgress follower in followers)
        {
            // ISR members get one lag window to fetch. Other followers must catch up first.
            follower.CaughtUpAt = follower.View.IsInSync ? now : null;
        }

        return AdvanceAsLeader(now);
    }

    /// <summary>
    /// Applies a change of the ISR, replicas, broker epochs or minimum ISR within the same leader epoch. Returns true if the high watermark
    /// or log start advanced.
    /// </summary>
    public bool ViewChanged(PartitionView view, TimeSpan now)
    {
        Invariant.Check(Role == ReplicaRole.Leader && view.LeaderEpoch == Epoch && view.Leader == Self, "the leadership goes on");
        bool isDecided = view.PartitionEpoch > View.PartitionEpoch;
        Take(view);
        if (isDecided)
        {
            ForgetProposal(); // either committed or invalidated by the new partition epoch (R6)
        }

        FollowView(now);
        return AdvanceAsLeader(now);
    }

    /// <summary>
    /// Handles a follower's fetch. The position proves what the follower stores durably, so it may advance the high watermark or trigger an
    /// ISR expansion.
    /// </summary>
    /// <param name="brokerEpoch">The follower's broker epoch.</param>
    /// <param name="logStart">First offset of this leader's log.</param>
    /// <param name="epochs">The leader's epoch history.</param>
    public FetchVerdict Fetched(
        NodeId node,
        BrokerEpoch brokerEpoch,
        in FetchPosition position,
        Offset logStart,
        IEpochHistory epochs,
        TimeSpan now
    )
    {
        if (Role != ReplicaRole.Leader)
        {
            return FetchVerdict.Refused(ErrorCode.NotLeader);
        }

        if (position.LeaderEpoch != Epoch)
        {
            return FetchVerdict.Refused(position.LeaderEpoch < Epoch ? ErrorCode.FencedLeaderEpoch : ErrorCode.UnknownLeaderEpoch);
        }

        FollowerProgress? follower = Find(node);
        if (follower is null)
        {
            return FetchVerdict.Refused(ErrorCode.UnknownLeaderEpoch); // removed, or added by a change not yet applied here
        }

        if (
            brokerEpoch < follower.BrokerEpoch
            || (brokerEpoch < follower.View.BrokerEpoch && !options.Has(DeliberateBugs.CountStaleBrokerEpoch))
        )
        {
            return FetchVerdict.Refused(ErrorCode.StaleBrokerEpoch);
        }

        if (position.IsDamaged)
        {
            follower.IsStuck = true; // keeps it out of the ISR until it is repaired
            ProposeShrink(now);
            return FetchVerdict.Refused(ErrorCode.CorruptLog);
        }

        if (position.LastEpoch != LeaderEpoch.None)
        {
            EpochEnd end = epochs.EndOffsetFor(position.LastEpoch);
            if (end.IsUndefined)
            {
                return FetchVerdict.Refused(ErrorCode.OffsetOutOfRange);
            }

            if (end.Epoch < position.LastEpoch || end.EndOffset < position.FetchOffset)
            {
                return FetchVerdict.Diverges(end); // E6
            }
        }

        if (position.FetchOffset < logStart || position.FetchOffset > LogEnd)
        {
            return FetchVerdict.Refused(ErrorCode.OffsetOutOfRange);
        }

        follower.IsStuck = position.IsStuck;
        follower.Fetched(position.FetchOffset, position.PromisedStart, brokerEpoch, LogEnd, now);
        if (follower.IsStuck)
        {
            ProposeShrink(now); // shrink now instead of waiting for the lag window (R9)
        }
        else
        {
            ProposeExpansion(follower, now);
        }

        return FetchVerdict.Served(AdvanceAsLeader(now));
    }

    /// <summary>
    /// Whether <see cref="Tick"/> is unnecessary until the next event. True on a non-leader, or if all followers are in sync and caught up
    /// with no proposal in flight.
    /// </summary>
    public bool IsSettled
    {
        get
        {
            if (Role != ReplicaRole.Leader)
            {
                return true;
            }

            bool isSettled = proposing is null && HasEnoughInSync;
            foreach (FollowerProgress follower in followers)
            {
                isSettled &= follower.View.IsInSync && follower.DurableEnd >= LogEnd;
            }

            return isSettled;
        }
    }

    /// <summary>
    /// Proposes removing lagging followers (R9) or adding caught-up ones, and retries unresolved proposals. Returns true if the high
    /// watermark or log start advanced.
    /// </summary>
    public bool Tick(TimeSpan now)
    {
        if (Role != ReplicaRole.Leader || followers.Length == 0)
        {
            return false;
        }

        RetryProposal(now);
        ProposeShrink(now);
        ProposeCaughtUp(now);
        return AdvanceAsLeader(now); // a replica that held back the high watermark (R4) may now lag
    }

    /// <summary>
    /// Counts the in-sync replicas, including the leader, that durably store everything below <paramref name="offset"/>. Up to the high
    /// watermark this is the whole ISR, even followers that have not fetched from a new leader. Otherwise a duplicate of a committed batch
    /// would report only one replica.
    /// </summary>
    public int CountHolding(Offset offset)
    {
        if (offset <= HighWatermark)
        {
            return committedInSync;
        }

        int count = DurableEnd >= offset ? 1 : 0;
        foreach (FollowerProgress follower in followers)
        {
            count += follower.View.IsInSync && follower.DurableEnd >= offset ? 1 : 0;
        }

        return count;
    }

    /// <summary>Returns the largest lag, in records, of any follower, in sync or not; 0 without followers.</summary>
    public long LargestLag()
    {
        long lag = 0;
        foreach (FollowerProgress follower in followers)
        {
            lag = Math.Max(lag, LogEnd - Offset.Max(follower.DurableEnd, Offset.Zero));
        }

        return lag;
    }

    private FollowerProgress? Find(NodeId node)
    {
        foreach (FollowerProgress follower in followers)
        {
            if (follower.Node == node)
            {
                return follower;
            }
        }

        return null;
    }

    /// <summary>Keeps the progress of followers that stay, in the order of the replica list.</summary>
    private void FollowView(TimeSpan now)
    {
        List<FollowerProgress> next = new(View.Replicas.Count);
        for (int index = 0; index < View.Replicas.Count; index++)
        {
            ReplicaView replica = View.Replicas[index];
            if (replica.Node == Self)
            {
                continue;
            }

            FollowerProgress follower = Find(replica.Node) ?? new FollowerProgress(replica.Node);
            if (
                !follower.BrokerEpoch.IsNone
                && replica.BrokerEpoch > follower.BrokerEpoch
                && !options.Has(DeliberateBugs.CountStaleBrokerEpoch)
            )
            {
                follower.Forget();
                follower.CaughtUpAt = replica.IsInSync ? now : null;
            }
            else if (replica.IsInSync && !follower.View.IsInSync)
            {
                follower.CaughtUpAt ??= now;
            }

            follower.View = replica;
            next.Add(follower);
        }

        followers = [.. next];
        committedInSync = View.InSyncCount;
        minInSync = View.EffectiveMinInSync;
    }

    /// <summary>True when the high watermark or the start moved.</summary>
    private bool AdvanceAsLeader(TimeSpan now)
    {
        bool hasMovedStart = AdvanceStart();
        return RaiseAsLeader(now) || hasMovedStart;
    }

    /// <summary>
    /// Raises the high watermark to the lowest durable end in the maximal ISR (R3). That set includes the members that a pending change
    /// would remove or add, so it covers every replica that could be elected. The watermark does not advance below the minimum ISR (R2).
    /// </summary>
    private bool RaiseAsLeader(TimeSpan now)
    {
        if (options.Has(DeliberateBugs.AckBeforeReplication))
        {
            return Count(DurableEnd);
        }

        if (!HasEnoughInSync)
        {
            return false;
        }

        Offset candidate = DurableEnd;
        foreach (FollowerProgress follower in followers)
        {
            if (follower.DurableEnd < candidate && HoldsBack(follower, now))
            {
                candidate = follower.DurableEnd;
            }
        }

        return Count(candidate);
    }

    private bool Count(Offset candidate)
    {
        bool isMore = Raise(candidate);
        LastCount = isMore ? new CommitCount(View, candidate) : LastCount;
        return isMore;
    }

    /// <summary>
    /// Returns whether the high watermark waits for this follower (R3, R4). Includes a caught-up replica that may join soon, which could
    /// otherwise never reach the moving watermark.
    /// </summary>
    private bool HoldsBack(FollowerProgress follower, TimeSpan now) =>
        follower.View.IsInSync || joining == follower.Node || (MayJoin(follower) && IsCaughtUp(follower, now));

    private bool IsCaughtUp(FollowerProgress follower, TimeSpan now)
    {
        bool isFar = options.MaxLagRecords is { } most && LogEnd - follower.DurableEnd > most;
        bool isLevel = follower.DurableEnd >= LogEnd;
        bool wasLevel = follower.CaughtUpAt is { } at && now - at <= options.MaxLag;
        return isLevel || (wasLevel && !isFar && !follower.IsStuck);
    }
}
