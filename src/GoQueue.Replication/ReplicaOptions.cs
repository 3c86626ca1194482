using GoQueue.Core;

namespace GoQueue.Replication;

/// <summary>Replication limits. They should match on all nodes for uniform behaviour, but safety does not depend on that.</summary>
public sealed record ReplicaOptions
{
    /// <summary>
    /// R9: a follower that was not caught up with the leader's end at any moment of this window leaves the in-sync set. Default 10 s
    /// (Kafka: 30 s): short enough that a stuck disk does not hold up acknowledgements for long, long enough for a garbage collection or a
    /// slow flush.
    /// </summary>
    public TimeSpan MaxLag { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// An additional limit: a follower that lags by more records leaves the ISR, however recently it was caught up. Off (null) by default,
    /// because a burst would evict healthy followers.
    /// </summary>
    public long? MaxLagRecords { get; init; }

    /// <summary>
    /// A follower at a segment boundary that lags by more than this many sealed segments copies them whole (ADR 0014). Default 2, which
    /// ignores brief slowness. Null disables segment transfers.
    /// </summary>
    public int? ShipBehindSegments { get; set; } = 2;

    /// <summary>Backoff before an ISR change is proposed again after a rejection or an unknown outcome. Default 500 ms.</summary>
    public TimeSpan ProposalRetry { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Set by tests only (ADR 0015).</summary>
    public DeliberateBugs Bugs
    {
        get;
        internal init
        {
            DeliberateBugSwitch.CheckMayPlant(value == DeliberateBugs.None);
            field = value;
        }
    }

    /// <summary>Returns whether a bug is injected. Constant false outside tests.</summary>
    public bool Has(DeliberateBugs bug) => DeliberateBugSwitch.IsOn && (Bugs & bug) != 0;
}
