namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Tracks the partitions that need periodic ticks, such as those with lagging followers, delayed messages or unreported corruption.
/// Frequent loops visit only these, not thousands of idle partitions. A partition adds itself when its state changes
/// (<see cref="PartitionLoop.MustBeWatched"/>) and is removed when found idle.
/// </summary>
/// <remarks>
/// A partition can change after it is found idle but before it is removed, and then does not add itself. It is therefore checked again
/// after removal.
/// </remarks>
internal sealed class WatchedPartitions
{
    private readonly Lock gate = new();
    private readonly HashSet<PartitionLoop> watched = [];
    private PartitionLoop[]? sorted;

    /// <summary>Thread-safe.</summary>
    public void Add(PartitionLoop partition)
    {
        if (!Interlocked.Exchange(ref partition.IsWatched, true))
        {
            lock (gate)
            {
                watched.Add(partition);
                sorted = null;
            }
        }
    }

    /// <summary>Returns the watched partitions sorted by id, because the processing order is observable. Thread-safe.</summary>
    public IReadOnlyList<PartitionLoop> InOrder()
    {
        PartitionLoop[] known;
        lock (gate)
        {
            known = sorted ??= [.. watched.OrderBy(static partition => partition.Partition)];
        }

        return Array.FindAll(known, IsStillWatched);
    }

    private bool IsStillWatched(PartitionLoop partition)
    {
        if (partition.MustBeWatched)
        {
            return true;
        }

        lock (gate)
        {
            watched.Remove(partition);
            sorted = null;
        }

        Interlocked.Exchange(ref partition.IsWatched, false);
        if (partition.MustBeWatched)
        {
            Add(partition);
            return true;
        }

        return false;
    }
}
