using GoQueue.Core;
using GoQueue.Metadata.Cluster;

namespace GoQueue.Metadata.Topics;

/// <summary>
/// Builds and validates a topic's partitions: 1 to 10000, numbered consecutively from 0, with every key hash in exactly one range
/// (docs/internals/rules.md Z1, Z2).
/// </summary>
public static class PartitionLayout
{
    public const int MaxPartitions = 10_000;

    /// <summary>Creates partitions with equal ranges in index order, all on one node.</summary>
    public static IReadOnlyList<PartitionImage> Equal(int count, NodeId leader)
    {
        NodeList one = NodeList.Of(leader);
        return Equal([.. Enumerable.Repeat(one, count)]);
    }

    /// <summary>Creates one partition per replica list, with equal ranges in index order.</summary>
    public static IReadOnlyList<PartitionImage> Equal(IReadOnlyList<NodeList> replicas)
    {
        Invariant.Check(replicas.Count is >= 1 and <= MaxPartitions, "the partition count was validated");
        PartitionImage[] partitions = new PartitionImage[replicas.Count];
        for (int i = 0; i < partitions.Length; i++)
        {
            partitions[i] = PartitionImage.New(new PartitionIndex(i), HashRange.Equal(i, partitions.Length), replicas[i]);
        }

        return partitions;
    }

    /// <summary>Returns null if the partition count is valid, or else the error.</summary>
    public static Error? ValidateCount(int count) =>
        count is >= 1 and <= MaxPartitions
            ? null
            : new Error(ErrorCode.InvalidPartitionCount, $"a topic must have 1 to {MaxPartitions} partitions, not {count}");

    /// <summary>Returns null if the layout is valid and complete, or else the error.</summary>
    public static Error? Validate(IReadOnlyList<PartitionImage> partitions)
    {
        if (ValidateCount(partitions.Count) is { } wrongCount)
        {
            return wrongCount;
        }

        return ValidateEach(partitions, 0) ?? ValidateCover(partitions);
    }

    /// <summary>Like <see cref="Validate"/>, but for a subset of a topic's partitions.</summary>
    internal static Error? ValidateEach(IReadOnlyList<PartitionImage> partitions, int firstIndex)
    {
        HashSet<NodeId> seen = [];
        for (int i = 0; i < partitions.Count; i++)
        {
            PartitionImage partition = partitions[i];
            if (partition.Index.Value != firstIndex + i)
            {
                return new Error(ErrorCode.InvalidArgument, $"partition {partition.Index} is at index {firstIndex + i}");
            }

            foreach (NodeId node in partition.Replicas)
            {
                if (seen.Add(node) && ClusterName.Validate(node.Value, "node id") is { } wrongNode)
                {
                    return wrongNode;
                }
            }

            if (partition.CheckConsistency() is { } fault)
            {
                return new Error(ErrorCode.InvalidArgument, $"partition {partition.Index} is inconsistent: {fault}");
            }
        }

        return null;
    }

    internal static Error? ValidateCover(IReadOnlyList<PartitionImage> partitions)
    {
        HashRange[] ranges = new HashRange[partitions.Count];
        for (int i = 0; i < ranges.Length; i++)
        {
            ranges[i] = partitions[i].Keys;
        }

        Array.Sort(ranges, static (left, right) => left.First.CompareTo(right.First));
        long next = 0;
        foreach (HashRange range in ranges)
        {
            if (range.First != next || range.Last < range.First)
            {
                return new Error(
                    ErrorCode.InvalidArgument,
                    $"key ranges leave a gap or overlap: expected one from {next}, saw {range.First} to {range.Last}"
                );
            }

            next = (long)range.Last + 1;
        }

        return next == 1L << 32 ? null : new Error(ErrorCode.InvalidArgument, $"key ranges end at {next - 1}, not at {uint.MaxValue}");
    }
}
