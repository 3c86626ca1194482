using GoQueue.Broker.Replication.Following;
using GoQueue.Core;
using GoQueue.Replication;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Replication entry points, called on session and fetcher threads. Each updates the replica state and applies the resulting effects.
/// </summary>
internal sealed partial class PartitionLoop
{
    /// <summary>Monotonic time, for the replica.</summary>
    private TimeSpan Now => time.GetElapsedTime(0);

    /// <summary>The offsets sent to followers in every fetch response. Thread-safe.</summary>
    public LeaderMarks Marks
    {
        get
        {
            ReplicaStatus status = Status;
            return new LeaderMarks(status.HighWatermark, partitionLog.StartOffset, status.PromisedStart, status.LogStart);
        }
    }

    /// <summary>Handles a follower's fetch position. Thread-safe.</summary>
    public FetchVerdict Fetched(NodeId follower, BrokerEpoch brokerEpoch, in FetchPosition position)
    {
        ApplyEffects(Synchronized.Fetched(follower, brokerEpoch, position, partitionLog.StartOffset, Now, out FetchVerdict verdict));
        return verdict;
    }

    /// <summary>
    /// Whether the partition needs periodic ticks. Thread-safe. Code that makes this true must then call <see cref="WatchIfNeeded"/>.
    /// </summary>
    public bool MustBeWatched =>
        !closed && (failed || !Synchronized.IsSettled || ScheduledCount > 0 || deferredView is not null || IsDamaged);

    /// <summary>Owned by <see cref="WatchedPartitions"/>.</summary>
    public bool IsWatched;

    /// <summary>Runs time-based replication work. Thread-safe.</summary>
    public void Tick()
    {
        RetryDeferredView();
        ApplyEffects(Synchronized.Tick(Now));
    }

    public void ProposalEnded(InSyncProposal proposal, ProposalOutcome outcome) =>
        ApplyEffects(Synchronized.ProposalEnded(proposal, outcome, Now));

    /// <summary>
    /// Returns the next position to fetch from <paramref name="from"/>, or null if no fetch is possible now. Thread-safe.
    /// </summary>
    public FetchPosition? NextFetch(NodeId from) => Synchronized.NextFetch(from, partitionLog.StartOffset, disk.WasFull, IsDamaged);

    /// <summary>Queues the leader's fetch response. Takes ownership of the run.</summary>
    public void Deliver(PartitionFetchResponse response, FetchedRun? run) => inbox.Post(() => ApplyFetched(response, run));

    /// <summary>Applies the effects of a replica state change, outside the replica's lock.</summary>
    private void ApplyEffects(ReplicaEffects effects)
    {
        if ((effects & ReplicaEffects.HasMoved) != 0)
        {
            ReplicaStatus status = Status;
            uncommittedTraces?.Committed(status.ReadableEnd);
            Listeners.Moved(status.ReadableEnd, status.StableEnd);
        }

        if ((effects & ReplicaEffects.HasProposal) != 0)
        {
            replication.Proposes(this);
        }

        WatchIfNeeded();
    }

    private void WatchIfNeeded()
    {
        if (MustBeWatched)
        {
            replication.Watched.Add(this);
        }
    }
}
