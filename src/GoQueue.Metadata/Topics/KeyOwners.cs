using GoQueue.Core;

namespace GoQueue.Metadata.Topics;

/// <summary>Finds the partitions that owned a key before partitions were added to its topic.</summary>
public static class KeyOwners
{
    /// <summary>Returns the previous owners, most recent first, without the current owner.</summary>
    /// <param name="sinceMillis">Partitions that were added before this time count as original partitions.</param>
    public static IReadOnlyList<PartitionIndex> Previous(TopicImage topic, ReadOnlySpan<byte> key, long sinceMillis = long.MinValue)
    {
        List<PartitionIndex> owners = [];
        PartitionIndex current = topic.PartitionOf(key);
        if (topic.Settings.Partitioner == Partitioner.Ranges)
        {
            while (topic.Partitions[current.Value].Origin is { } origin && origin.AddedAt.Value >= sinceMillis)
            {
                current = origin.Parent;
                owners.Add(current);
            }

            return owners;
        }

        // The partitions of one addition share their time, so the topic had each count at which that time changes.
        for (
            int count = topic.Partitions.Count - 1;
            topic.Partitions[count].Origin is { } origin && origin.AddedAt.Value >= sinceMillis;
            count--
        )
        {
            if (topic.Partitions[count - 1].Origin?.AddedAt != origin.AddedAt)
            {
                owners.Add(topic.PartitionAmong(count, key));
            }
        }

        return [.. owners.Distinct().Where(owner => owner != current)];
    }

    /// <summary>Returns the time to record for new partitions. It is later than the previous addition, which keeps the two apart.</summary>
    public static UnixMillis NextAdditionTime(TopicImage topic, UnixMillis now) =>
        topic.Partitions[^1].Origin is { } last && last.AddedAt >= now ? new UnixMillis(last.AddedAt.Value + 1) : now;
}
