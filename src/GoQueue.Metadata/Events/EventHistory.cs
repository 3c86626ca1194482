using System.Collections.Immutable;
using GoQueue.Core;

namespace GoQueue.Metadata.Events;

/// <summary>
/// The most recent events, oldest first, and the total event count. Immutable; the cost of adding does not grow with the history.
/// </summary>
internal sealed class EventHistory
{
    /// <summary>The number of events retained. Older events remain only in the nodes' logs.</summary>
    public const int MaxEvents = 1000;

    public static readonly EventHistory Empty = new([], 0);

    private readonly ImmutableList<ClusterEvent> newest;

    private EventHistory(ImmutableList<ClusterEvent> newest, long total)
    {
        this.newest = newest;
        Total = total;
    }

    public IReadOnlyList<ClusterEvent> Newest => newest;

    public long Total { get; }

    public static EventHistory From(IEnumerable<ClusterEvent> newest, long total) => new([.. newest], total);

    /// <summary>
    /// Widens the at-risk range of the election event for this leader epoch. Returns this instance if the range is already covered, or null
    /// if no such event is retained.
    /// </summary>
    public EventHistory? WithLoss(TopicPartition partition, LeaderEpoch leaderEpoch, OffsetRange range, out ClusterEvent? amended)
    {
        int index = newest.FindLastIndex(each => each.Partition == partition && each.LeaderEpoch == leaderEpoch && each.IsElection);
        amended = index < 0 ? null : newest[index];
        if (amended is null)
        {
            return null;
        }

        OffsetRange known = amended.AtRisk ?? range;
        OffsetRange both = new(Offset.Min(known.First, range.First), Offset.Max(known.End, range.End));
        if (amended.AtRisk == both)
        {
            return this;
        }

        amended = amended with { AtRisk = both };
        return new EventHistory(newest.SetItem(index, amended), Total);
    }

    public EventHistory With(IReadOnlyCollection<ClusterEvent> more)
    {
        if (more.Count == 0)
        {
            return this;
        }

        ImmutableList<ClusterEvent> all = newest.AddRange(more);
        int excess = all.Count - MaxEvents;
        return new EventHistory(excess > 0 ? all.RemoveRange(0, excess) : all, Total + more.Count);
    }
}
