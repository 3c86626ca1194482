using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;

namespace GoQueue.Broker.PartitionLoops;

/// <content>Caches the open partitions sorted by id, for frequent loops whose order is observable. Sorts only after partitions are added or
/// removed.</content>
internal sealed partial class PartitionTable
{
    private int changes; // incremented on each add or remove
    private volatile Sorted? sorted;

    /// <summary>Every open partition, by id.</summary>
    public IReadOnlyList<PartitionLoop> InOrder()
    {
        int seen = Volatile.Read(ref changes);
        if (sorted is not { } known || known.Changes != seen)
        {
            sorted = known = new Sorted(seen, [.. loops.Values.OrderBy(loop => loop.Partition)]);
        }

        return known.Loops;
    }

    /// <summary>The partitions that need periodic ticks, sorted by id.</summary>
    public IReadOnlyList<PartitionLoop> Watched => replication.Watched.InOrder();

    private void Add(PartitionLoop loop)
    {
        Invariant.Check(loops.TryAdd(loop.Partition, loop), "a partition is opened once");
        Interlocked.Increment(ref changes);
    }

    private bool TryRemove(TopicPartition partition, [NotNullWhen(true)] out PartitionLoop? loop)
    {
        bool isRemoved = loops.TryRemove(partition, out loop);
        Interlocked.Increment(ref changes);
        return isRemoved;
    }

    private sealed record Sorted(int Changes, PartitionLoop[] Loops);
}
