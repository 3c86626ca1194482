using GoQueue.Core;

namespace GoQueue.Replication;

/// <summary>
/// The replication state machine of one partition replica: role, follower progress, high watermark and fetch response handling. It takes
/// events (log ends, fetches, responses, metadata changes, monotonic time) and returns decisions. It owns no log, reads no clock and is not
/// thread-safe.
/// </summary>
/// <remarks>
/// <code>
/// role      entered by                                     operations
/// None      construction, Stop                             nothing is served
/// Leader    BecomeLeader(view), a higher leader epoch      LogAppended, LogBecameDurable, Fetched, ViewChanged, Tick, proposals
/// Follower  BecomeFollower(view), a higher leader epoch    NextFetch, HandleFetchResponse, LogAppended, LogBecameDurable
/// </code>
/// Invariants:
/// - The high watermark decreases only through truncation after an unclean election (R7).
/// - It never exceeds the durable end of this replica or of any member of the maximal ISR (R3).
/// - Leader epochs never decrease (E1).
/// - Every possible next leader has promised the log start that the leader reports (ADR 0017).
/// </remarks>
public sealed partial class PartitionReplica(NodeId self, ReplicaOptions options)
{
    public NodeId Self { get; } = self;

    public ReplicaRole Role { get; private set; }

    /// <summary>The committed metadata it acts on.</summary>
    public PartitionView View { get; private set; } = PartitionView.Unknown;

    /// <summary>The current leader epoch; None before the first.</summary>
    public LeaderEpoch Epoch => View.LeaderEpoch;

    /// <summary>Everything below is committed: held by every in-sync replica, readable, never lost.</summary>
    public Offset HighWatermark { get; private set; } = Offset.Zero;

    /// <summary>
    /// The last high watermark advance that this replica computed as leader. It outlives the role, because one turn can advance,
    /// acknowledge and lose leadership. The role then no longer shows whether the value was computed or received.
    /// </summary>
    internal CommitCount LastCount { get; private set; } = new(PartitionView.Unknown, Offset.Zero);

    /// <summary>Everything below is held by this replica as its flush mode demands (docs/internals/rules.md, storage rule 1).</summary>
    public Offset DurableEnd { get; private set; } = Offset.Zero;

    /// <summary>The offset of the next record in this replica's log.</summary>
    public Offset LogEnd { get; private set; } = Offset.Zero;

    /// <summary>The offset below which readers can see records (R1).</summary>
    public Offset ReadableEnd => options.Has(DeliberateBugs.ServeAboveHighWatermark) ? LogEnd : HighWatermark;

    /// <summary>Stops leading and following, because the partition is offline or no longer assigned to this node.</summary>
    public void Stop(PartitionView view)
    {
        Take(view);
        Role = ReplicaRole.None;
        ForgetProposal();
        followers = [];
    }

    /// <summary>Records an append that is not yet durable.</summary>
    public void LogAppended(Offset logEnd, TimeSpan now)
    {
        Invariant.Check(logEnd >= LogEnd, "a log grows between truncations", LogEnd.Value, logEnd.Value);
        foreach (FollowerProgress follower in followers)
        {
            // R9: a caught-up member sends no new position, so it counts as caught up until this append.
            follower.CaughtUpAt = follower.View.IsInSync && follower.DurableEnd >= LogEnd ? now : follower.CaughtUpAt;
        }

        isResponseExpected &= logEnd == LogEnd;
        LogEnd = logEnd;
    }

    /// <summary>The log is durable up to <paramref name="durableEnd"/>. True when the high watermark or the start moved.</summary>
    public bool LogBecameDurable(Offset durableEnd, TimeSpan now)
    {
        Invariant.Check(durableEnd >= DurableEnd, "what is durable stays durable", DurableEnd.Value, durableEnd.Value);
        DurableEnd = durableEnd;
        LogEnd = Offset.Max(LogEnd, durableEnd);
        return Role == ReplicaRole.Leader ? AdvanceAsLeader(now) : AdvanceAsFollower();
    }

    /// <summary>
    /// Records that the log was truncated by <see cref="FollowerMove.Truncate"/> or emptied to restart at another offset. The remainder is
    /// durable.
    /// </summary>
    public void LogWasTruncated(Offset end)
    {
        Invariant.Check(Role != ReplicaRole.Leader, "a leader never cuts its log");
        isResponseExpected = false;
        LogEnd = end;
        DurableEnd = end;
        HighWatermark = Offset.Min(HighWatermark, end);
        PromisedStart = Offset.Min(PromisedStart, end);
        LogStart = Offset.Min(LogStart, end);
    }

    /// <summary>
    /// Records that the log was emptied and restarts at the leader's log start, <paramref name="start"/>. All earlier records are committed
    /// and deleted.
    /// </summary>
    public void LogStartsOver(Offset start)
    {
        LogWasTruncated(start);
        HighWatermark = start;
        PromisedStart = start;
        LogStart = start;
    }

    /// <summary>
    /// Initializes the replica from its recovered and flushed log. The log start counts as committed, because retention deletes only
    /// committed records.
    /// </summary>
    /// <param name="committed">The persisted high watermark; 0 if there is none.</param>
    /// <param name="promisedStart">The persisted promised start, which is always committed. Clamped to the log's range.</param>
    /// <param name="toldStart">The persisted log start offset.</param>
    public void Open(Offset logStart, Offset durableEnd, Offset committed, Offset promisedStart = default, Offset toldStart = default)
    {
        Invariant.Check(Role == ReplicaRole.None && LogEnd == Offset.Zero, "a replica is opened once, before it has a role");
        LogEnd = durableEnd;
        DurableEnd = durableEnd;
        HighWatermark = Offset.Max(logStart, Offset.Min(Offset.Max(committed, promisedStart), durableEnd));
        PromisedStart = Offset.Max(logStart, Offset.Min(promisedStart, durableEnd));
        LogStart = Offset.Max(logStart, Offset.Min(toldStart, durableEnd));
    }

    private void Take(PartitionView view)
    {
        Invariant.Check(
            view.LeaderEpoch >= Epoch,
            "a leadership never has an older epoch than the one before",
            Epoch.Value,
            view.LeaderEpoch.Value
        );
        Invariant.Check(
            view.PartitionEpoch >= View.PartitionEpoch,
            "partition epochs do not go back",
            View.PartitionEpoch.Value,
            view.PartitionEpoch.Value
        );
        View = view;
    }

    private bool Raise(Offset candidate)
    {
        Invariant.Check(candidate <= DurableEnd, "nothing is committed that this replica may lose", DurableEnd.Value, candidate.Value);
        if (candidate <= HighWatermark)
        {
            return false; // R7
        }

        HighWatermark = candidate;
        return true;
    }
}

/// <summary>A replica's current role.</summary>
public enum ReplicaRole
{
    None = 0,
    Leader,
    Follower,
}
