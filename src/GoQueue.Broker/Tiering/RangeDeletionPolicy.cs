using GoQueue.Core;
using GoQueue.Core.Tiering;

namespace GoQueue.Broker.Tiering;

/// <summary>
/// Decides every eviction of a segment and every automatic deletion of a tiered range (ADR 0076). Pure: the callers gather the evidence
/// immediately before they ask, and delete nothing if they cannot get it.
/// </summary>
internal static class RangeDeletionPolicy
{
    /// <summary>Returns the offset below which a replica may delete its segments.</summary>
    /// <param name="wanted">The end of the segments that exceed the local retention.</param>
    /// <param name="saved">The tiered end in a committed snapshot of this replica.</param>
    /// <param name="verified">The end of the ranges that this node has just downloaded and found intact.</param>
    public static Offset EvictableEnd(Offset wanted, Offset saved, Offset verified) => Offset.Min(wanted, Offset.Min(saved, verified));

    /// <summary>Returns whether a range that this cluster no longer reads may be deleted.</summary>
    /// <param name="generation">This cluster's generation, which it has just confirmed.</param>
    public static bool MayDeleteRange(TopicPartition partition, RangeName range, int generation, BackupNeeds needs) =>
        (range.Generation == generation || (range.Generation < generation && !needs.KeepsEarlierGenerations))
        && !needs.Overlaps(partition, new OffsetRange(range.First, range.End));
}
