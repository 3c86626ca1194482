using System.Diagnostics.CodeAnalysis;
using GoQueue.Core;
using GoQueue.Metadata;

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

    /// <summary>The partitions in which a backlog holds retention back.</summary>
    public WatchedPartitions Held { get; } = WatchedPartitions.ForSweeps();

    public CursorIndex Cursors { get; } = new();

    /// <summary>Returns the topics whose replicas <see cref="Cursors"/> may not reflect yet.</summary>
    public IEnumerable<TopicId> UnindexedIn(MetadataImage image) =>
        image
            .TopicsChangedSince(Volatile.Read(ref applied)?.Version ?? 0)
            .Select(static topic => topic.Id)
            .Union(unopenable.IsEmpty ? [] : unopenable.Keys.Select(static partition => partition.Topic));

    private void Add(PartitionLoop loop)
    {
        loop.ReportTo(Cursors, Held);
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
