using GoQueue.Core;

namespace GoQueue.Replication;

/// <summary>The times of a log's last two appends. The followers often lack the last one, so one append would not suffice.</summary>
internal readonly record struct RecentAppends((Offset End, TimeSpan? At) Last, (Offset End, TimeSpan? At) Previous)
{
    public RecentAppends Add(Offset end, TimeSpan now) => new((end, now), Last);

    /// <summary>Returns the time of the newest append that ends at or before the offset, or null if it is unknown.</summary>
    public TimeSpan? NewestUpTo(Offset offset) =>
        Last.End <= offset ? Last.At
        : Previous.End <= offset ? Previous.At
        : null;
}
