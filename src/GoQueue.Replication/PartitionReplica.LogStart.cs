using GoQueue.Core;

namespace GoQueue.Replication;

/// <content>
/// The log start offset (ADR 0017), which is replicated much like the high watermark. Each replica persists a promised start: the lowest
/// log start that it would report as leader. Only the leader raises its promise independently, through retention. A follower adopts the
/// leader's promise once it knows that all earlier records are committed. The leader reports the lowest promise in the maximal ISR.
/// </content>
/// <remarks>
/// A reported log start never decreases, except through an unclean election. Let T be the highest start that any leader has known. Every
/// possible next leader, in the ISR or the ELR, has promised at least T:
/// 1. The start rises only to the lowest promise in the maximal ISR, which includes the members that a pending change would remove or add.
///    Promises never decrease.
/// 2. Below the minimum ISR the start does not advance, so replicas that then leave the ISR and stay eligible have promised it.
/// 3. A joining replica has promised the leader's start or, if the leader does not know that yet, the leader's own promise, which is at
///    least T by induction.
/// 4. A stale leader sees only promises given before its followers moved to the next leader. Its start therefore cannot exceed what every
///    member of the next ISR had promised by then.
/// A new leader knows T once its whole maximal ISR has reported: the lowest promise is at least T and becomes the new T. It knows T
/// immediately if its last known start (at most T) equals its own promise (at least T), which holds whenever the start is not moving. Until
/// then it reports no start.
/// Only committed offsets are promised, so a promise never exceeds the durable end and no clean truncation affects it.
/// </remarks>
public sealed partial class PartitionReplica
{
    private Offset leaderPromise = Offset.None;
    private bool knowsStart;

    /// <summary>
    /// The persisted lower bound on the log start that this replica would report as leader. Lies between the log's first offset and the
    /// high watermark.
    /// </summary>
    public Offset PromisedStart { get; private set; } = Offset.Zero;

    /// <summary>
    /// The log start offset. Authoritative if <see cref="KnowsStart"/>; otherwise the last known value, which is a lower bound.
    /// </summary>
    public Offset LogStart { get; private set; } = Offset.Zero;

    /// <summary>Whether this leader may report <see cref="LogStart"/>, because no earlier leader reported a higher one.</summary>
    public bool KnowsStart => Role == ReplicaRole.Leader && knowsStart;

    /// <summary>The start that this follower must persist and then pass to <see cref="PromiseStart"/>, or None.</summary>
    public Offset DuePromise =>
        Role == ReplicaRole.Follower && leaderPromise > PromisedStart && leaderPromise <= HighWatermark ? leaderPromise : Offset.None;

    /// <summary>What a follower must have promised to join the in-sync set.</summary>
    private Offset LeastPromise => knowsStart ? LogStart : PromisedStart;

    /// <summary>
    /// Records a persisted promise, from retention on a leader or from <see cref="DuePromise"/> on a follower. A lower value is ignored.
    /// Returns true if the log start advanced.
    /// </summary>
    public bool PromiseStart(Offset start)
    {
        Invariant.Check(start <= HighWatermark, "only what is committed is retired", HighWatermark.Value, start.Value);
        PromisedStart = Offset.Max(PromisedStart, start);
        return Role == ReplicaRole.Leader && AdvanceStart();
    }

    private void UpdateStartFromLeader(in PartitionFetchResponse response)
    {
        leaderPromise = Offset.Max(leaderPromise, response.PromisedStart);
        LogStart = Offset.Max(LogStart, response.LogStart);
    }

    /// <summary>
    /// Initializes the log start for a new leader epoch. After an unclean election, the log may end before the last known start.
    /// </summary>
    private void InitializeLeaderStart()
    {
        LogStart = Offset.Min(LogStart, LogEnd);
        knowsStart = LogStart >= PromisedStart;
    }

    private bool AdvanceStart()
    {
        if (options.Has(DeliberateBugs.TellOwnStart))
        {
            knowsStart = true;
            return RaiseStart(PromisedStart);
        }

        if (!HasEnoughInSync)
        {
            return false;
        }

        Offset candidate = PromisedStart;
        foreach (FollowerProgress follower in followers)
        {
            if (follower.PromisedStart < candidate && (follower.View.IsInSync || joining == follower.Node))
            {
                candidate = follower.PromisedStart;
            }
        }

        if (candidate.IsNone)
        {
            return false; // not all have reported
        }

        bool isNews = !knowsStart;
        knowsStart = true;
        return RaiseStart(candidate) || isNews;
    }

    private bool RaiseStart(Offset candidate)
    {
        if (candidate <= LogStart)
        {
            return false;
        }

        LogStart = candidate;
        return true;
    }
}
