using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Policy;

/// <summary>
/// Moves every partition past the leader epochs that lost metadata changes may have issued (docs/adr/0070). Otherwise a replica that has
/// records of such an epoch could not find where its log diverges, or could not follow the leader at all. Pure.
/// </summary>
public static class EpochSkipPolicy
{
    /// <summary>Returns the changes, extended so that each partition with a leader skips epochs once. The result is sorted.</summary>
    /// <param name="unconfirmed">The image at the time when the quorum was found to be unconfirmed.</param>
    public static List<PartitionChange> Extend(IEnumerable<PartitionChange> changes, MetadataImage unconfirmed, MetadataImage image)
    {
        SortedDictionary<TopicPartition, PartitionChange> all = new(changes.ToDictionary(static change => change.Partition));
        foreach (TopicImage before in image.Level >= FormatLevel.Three ? unconfirmed.Topics : [])
        {
            if (!image.TryGetTopic(before.Id, out TopicImage? topic))
            {
                continue;
            }

            foreach ((PartitionImage old, PartitionImage partition) in before.Partitions.Zip(topic.Partitions))
            {
                if (partition.LeaderEpoch.Value - old.LeaderEpoch.Value >= PartitionChange.EpochGap)
                {
                    continue;
                }

                TopicPartition id = new(topic.Id, partition.Index);
                PartitionChange change = all.GetValueOrDefault(id)
                    ?? new PartitionChange
                    {
                        Partition = id,
                        Expected = partition.PartitionEpoch,
                        Leader = partition.Leader,
                        InSync = partition.InSync,
                    };
                if (change.Leader is not null)
                {
                    all[id] = change with { SkipsEpochs = true };
                }
            }
        }

        return [.. all.Values];
    }
}
