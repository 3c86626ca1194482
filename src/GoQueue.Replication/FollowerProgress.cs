using GoQueue.Core;

namespace GoQueue.Replication;

/// <summary>
/// The leader's record of one follower's progress. Re-created for each leader epoch, because progress from an earlier epoch proves nothing.
/// </summary>
internal sealed class FollowerProgress(NodeId node)
{
    private TimeSpan lastFetchAt;
    private Offset leaderEndAtLastFetch = Offset.None;

    public NodeId Node { get; } = node;

    /// <summary>The follower's state in the committed metadata.</summary>
    public ReplicaView View { get; set; }

    /// <summary>The broker epoch of the last fetch; None before the first.</summary>
    public BrokerEpoch BrokerEpoch { get; private set; }

    /// <summary>The follower's durable end offset. None until it fetches in the current leader epoch and broker epoch.</summary>
    public Offset DurableEnd { get; private set; } = Offset.None;

    /// <summary>The follower's promised start (ADR 0017). None until it fetches in the current leader epoch and broker epoch.</summary>
    public Offset PromisedStart { get; private set; } = Offset.None;

    /// <summary>When the follower last had the leader's whole log; null if never.</summary>
    public TimeSpan? CaughtUpAt { get; set; }

    /// <summary>
    /// Whether the follower reports that it cannot append. It will then not catch up soon, however recently it was caught up.
    /// </summary>
    public bool IsStuck { get; set; }

    /// <summary>The offset and time of the first fetch, used to compute the catch-up rate.</summary>
    public (Offset End, TimeSpan At)? First { get; private set; }

    public void Fetched(Offset fetchOffset, Offset promisedStart, BrokerEpoch brokerEpoch, Offset leaderEnd, TimeSpan now)
    {
        if (fetchOffset >= leaderEnd)
        {
            CaughtUpAt = now;
        }
        else if (!leaderEndAtLastFetch.IsNone && fetchOffset >= leaderEndAtLastFetch)
        {
            // The follower has reached the log end as of its previous fetch, so it counts as caught up at that time.
            CaughtUpAt = CaughtUpAt > lastFetchAt ? CaughtUpAt : lastFetchAt;
        }

        First ??= (fetchOffset, now);
        lastFetchAt = now;
        leaderEndAtLastFetch = leaderEnd;
        DurableEnd = fetchOffset;
        PromisedStart = promisedStart;
        BrokerEpoch = brokerEpoch;
    }

    /// <summary>Resets the progress after the follower registers again, because it may have a different disk.</summary>
    public void Forget()
    {
        DurableEnd = Offset.None;
        PromisedStart = Offset.None;
        leaderEndAtLastFetch = Offset.None;
        BrokerEpoch = BrokerEpoch.None;
        First = null;
        CaughtUpAt = null;
        IsStuck = false;
    }
}
