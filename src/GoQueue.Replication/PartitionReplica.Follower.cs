using GoQueue.Core;

namespace GoQueue.Replication;

/// <content>The follower role: builds fetch positions and handles the leader's responses (E2, E4, E6).</content>
public sealed partial class PartitionReplica
{
    private Offset leaderHighWatermark = Offset.None;
    private bool hasTruncatedOnce;
    private int round; // of the latest fetch
    private bool isResponseExpected; // false once the log has changed, which makes late or duplicate responses stale

    /// <summary>
    /// Starts following the leader in the view. Does not truncate (E2): only the first fetch response shows whether the log diverges.
    /// Returns a truncation only for an injected test bug.
    /// </summary>
    public FollowerStep BecomeFollower(PartitionView view)
    {
        Invariant.Check(view.Leader is { } leader && leader != Self, "a follower has another node for its leader");
        bool isNew = view.LeaderEpoch > Epoch || Role != ReplicaRole.Follower;
        Take(view);
        Role = ReplicaRole.Follower;
        ForgetProposal();
        followers = [];
        if (!isNew)
        {
            return FollowerStep.Of(FollowerMove.Append);
        }

        leaderHighWatermark = Offset.None;
        leaderPromise = Offset.None;
        hasTruncatedOnce = false;
        isResponseExpected = false;
        return options.Has(DeliberateBugs.TruncateToHighWatermark) && HighWatermark < LogEnd
            ? new FollowerStep(FollowerMove.Truncate, HighWatermark, IsBelowHighWatermark: false)
            : FollowerStep.Of(FollowerMove.Append);
    }

    /// <summary>
    /// Returns the next fetch position. The whole log must be durable, because the leader counts the fetch offset as stored.
    /// </summary>
    /// <param name="logStart">First offset of this replica's log.</param>
    /// <param name="own">This replica's epoch history.</param>
    public FetchPosition NextFetch(Offset logStart, IEpochHistory own)
    {
        Invariant.Check(Role == ReplicaRole.Follower, "only a follower fetches");
        Invariant.Check(LogEnd == DurableEnd, "a follower asks from its durable end", LogEnd.Value, DurableEnd.Value);
        bool isBlind =
            (options.Has(DeliberateBugs.OneRoundOfEpochTruncation) && hasTruncatedOnce)
            || options.Has(DeliberateBugs.TruncateToHighWatermark);
        LeaderEpoch last = isBlind || LogEnd <= logStart ? LeaderEpoch.None : own.EpochAt(new Offset(LogEnd.Value - 1));
        isResponseExpected = true;
        return new FetchPosition(Epoch, LogEnd, last, PromisedStart, ++round);
    }

    /// <summary>Handles a fetch response. Its data may be appended only if the result is <see cref="FollowerMove.Append"/>.</summary>
    /// <param name="logStart">First offset of this replica's log.</param>
    /// <param name="own">This replica's epoch history.</param>
    public FollowerStep HandleFetchResponse(in PartitionFetchResponse response, Offset logStart, IEpochHistory own)
    {
        if (Role != ReplicaRole.Follower || response.LeaderEpoch != Epoch || response.Round != round || !isResponseExpected)
        {
            return FollowerStep.Of(FollowerMove.Ignore);
        }

        if (response.Error != ErrorCode.None)
        {
            // an empty log has nothing to lose by starting elsewhere
            bool cannotGoOn = LogEnd < response.LeaderLogStart || LogEnd <= logStart;
            return FollowerStep.Of(response.Error == ErrorCode.OffsetOutOfRange && cannotGoOn ? FollowerMove.CatchUp : FollowerMove.Retry);
        }

        if (!response.Diverging.IsUndefined)
        {
            return Diverged(response.Diverging, logStart, own);
        }

        leaderHighWatermark = Offset.Max(leaderHighWatermark, response.HighWatermark);
        UpdateStartFromLeader(response);
        return FollowerStep.Of(response.OffersSegment ? FollowerMove.Ship : FollowerMove.Append);
    }

    /// <summary>
    /// Advances the high watermark toward the leader's and returns whether it moved. Call after <see cref="HandleFetchResponse"/> if there
    /// was nothing to append.
    /// </summary>
    public bool AdvanceAsFollower()
    {
        Offset candidate = Offset.Min(leaderHighWatermark, DurableEnd); // R7
        return !candidate.IsNone && Raise(candidate);
    }

    /// <summary>
    /// Computes the truncation offset (E4): the end of this log's largest epoch not above the leader's, or the smaller of both ends if both
    /// have that epoch. The next fetch checks again. Each round goes back at least one epoch, so the process terminates.
    /// </summary>
    private FollowerStep Diverged(EpochEnd leader, Offset logStart, IEpochHistory own)
    {
        EpochEnd mine = own.EndOffsetFor(leader.Epoch);
        bool isShared = mine.IsUndefined || mine.Epoch == leader.Epoch;
        Offset end = isShared ? Offset.Min(mine.IsUndefined ? LogEnd : mine.EndOffset, leader.EndOffset) : mine.EndOffset;
        if (options.Has(DeliberateBugs.OneRoundOfEpochTruncation))
        {
            end = leader.EndOffset;
        }

        end = Offset.Max(Offset.Min(end, LogEnd), logStart);
        hasTruncatedOnce = true;
        return new FollowerStep(FollowerMove.Truncate, end, IsBelowHighWatermark: end < HighWatermark);
    }
}
