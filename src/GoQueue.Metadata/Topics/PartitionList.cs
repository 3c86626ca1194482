using System.Collections;
using GoQueue.Core;

namespace GoQueue.Metadata.Topics;

/// <summary>
/// The partitions of a topic by index: a persistent array in chunks. A change of one partition copies one chunk and the list of chunks,
/// some 2 KiB with 10,000 partitions, and shares the rest; reading is two array look-ups.
/// </summary>
internal sealed class PartitionList : IReadOnlyList<PartitionImage>
{
    private const int ChunkSize = 64;

    private readonly PartitionImage[][] chunks;

    private PartitionList(PartitionImage[][] chunks, int count)
    {
        this.chunks = chunks;
        Count = count;
    }

    public int Count { get; }

    public PartitionImage this[int index]
    {
        get
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)Count, nameof(index));
            return chunks[index / ChunkSize][index % ChunkSize];
        }
    }

    public static PartitionList From(IReadOnlyList<PartitionImage> partitions)
    {
        if (partitions is PartitionList list)
        {
            return list;
        }

        PartitionImage[][] chunks = new PartitionImage[(partitions.Count + ChunkSize - 1) / ChunkSize][];
        for (int i = 0; i < partitions.Count; i++)
        {
            if (i % ChunkSize == 0)
            {
                chunks[i / ChunkSize] = new PartitionImage[Math.Min(ChunkSize, partitions.Count - i)];
            }

            chunks[i / ChunkSize][i % ChunkSize] = partitions[i];
        }

        return new PartitionList(chunks, partitions.Count);
    }

    /// <summary>Pairs the partitions that differ between two lists. A list that lacks the partition gives null.</summary>
    public static IEnumerable<(PartitionImage? Before, PartitionImage? After)> Differences(
        IReadOnlyList<PartitionImage> before,
        IReadOnlyList<PartitionImage> after
    )
    {
        PartitionImage[][] old = From(before).chunks;
        PartitionImage[][] current = From(after).chunks;
        for (int chunk = 0; chunk < Math.Max(old.Length, current.Length); chunk++)
        {
            PartitionImage[] left = chunk < old.Length ? old[chunk] : [];
            PartitionImage[] right = chunk < current.Length ? current[chunk] : [];
            for (int i = 0; left != right && i < Math.Max(left.Length, right.Length); i++)
            {
                if (!ReferenceEquals(left.ElementAtOrDefault(i), right.ElementAtOrDefault(i)))
                {
                    yield return (left.ElementAtOrDefault(i), right.ElementAtOrDefault(i));
                }
            }
        }
    }

    /// <summary>Returns a copy with the given partitions replaced. Each affected chunk is copied once.</summary>
    public PartitionList With(IReadOnlyList<PartitionImage> changed)
    {
        PartitionImage[][] copy = [.. chunks];
        foreach (PartitionImage partition in changed)
        {
            int index = partition.Index.Value;
            int chunk = index / ChunkSize;
            Invariant.Check(index < Count, "a changed partition exists", Count, index);
            if (ReferenceEquals(copy[chunk], chunks[chunk]))
            {
                copy[chunk] = [.. chunks[chunk]];
            }

            copy[chunk][index % ChunkSize] = partition;
        }

        return new PartitionList(copy, Count);
    }

    public IEnumerator<PartitionImage> GetEnumerator()
    {
        foreach (PartitionImage[] chunk in chunks)
        {
            foreach (PartitionImage partition in chunk)
            {
                yield return partition;
            }
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
