namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Tracks the partitions that a frequent loop must visit, so that it skips thousands of idle ones. A partition adds itself when its state
/// changes, and is removed when found idle.
/// </summary>
/// <remarks>
/// A partition can change after it is found idle but before it is removed, and then does not add itself. It is therefore checked again
/// after removal.
/// </remarks>
internal sealed class WatchedPartitions(Predicate<PartitionLoop> isNeeded, int bit)
{
    private readonly Lock gate = new();
    private readonly HashSet<PartitionLoop> watched = [];
    private PartitionLoop[]? sorted;

    /// <summary>Tracks the partitions with lagging followers, delayed messages or unreported corruption.</summary>
    public static WatchedPartitions ForTicks() => new(static loop => loop.MustBeWatched, 1);

    /// <summary>Tracks the partitions in which a backlog holds retention back. Each turn checks the condition.</summary>
    public static WatchedPartitions ForSweeps() => new(SweepConditions.IsHeld, 2);

    /// <summary>Thread-safe.</summary>
    public void AddIfNeeded(PartitionLoop partition)
    {
        if (isNeeded(partition) && (Interlocked.Or(ref partition.Watches, bit) & bit) == 0)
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
        if (isNeeded(partition))
        {
            return true;
        }

        lock (gate)
        {
            watched.Remove(partition);
            sorted = null;
        }

        Interlocked.And(ref partition.Watches, ~bit);
        AddIfNeeded(partition);
        return isNeeded(partition);
    }
}
