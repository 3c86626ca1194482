using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Policy;

/// <summary>
/// Protects partitions from metadata that may have lost changes (docs/adr/0070). Pure.
/// </summary>
/// <remarks>
/// A replica that is listed as in sync may have fallen behind without a restart, so the eligible replicas are compared before one leads.
/// Every partition also moves past the leader epochs that the lost changes may have issued. Otherwise a replica that has records of such
/// an epoch could not find where its log diverges, or could not follow the leader at all.
/// </remarks>
public static class UnconfirmedMetadataPolicy
{
    /// <summary>
    /// Returns the changes, extended for each partition that has not skipped epochs yet. The result is sorted. A partition with several
    /// eligible replicas loses its leader, and skips epochs in the election by <see cref="LogComparison"/>.
    /// </summary>
    /// <param name="unconfirmed">The image at the time when the quorum was found to be unconfirmed.</param>
    public static List<PartitionChange> Extend(IEnumerable<PartitionChange> changes, MetadataImage unconfirmed, MetadataImage image)
    {
        SortedDictionary<TopicPartition, PartitionChange> all = new(changes.ToDictionary(static change => change.Partition));
        foreach (TopicImage before in image.Level >= FeatureLevel.VerifiedRestarts ? unconfirmed.Topics : [])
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
                PartitionChange unchanged = new()
                {
                    Partition = id,
                    Expected = partition.PartitionEpoch,
                    Leader = partition.Leader,
                    InSync = partition.InSync,
                };
                PartitionChange change = all.GetValueOrDefault(id) ?? unchanged;
                if (partition.Eligible.Count > 1 && !partition.Unverified.ContainsAll(partition.Eligible))
                {
                    all[id] = unchanged with { Leader = null, Verification = Verification.Required };
                }
                else if (change.Leader is not null)
                {
                    all[id] = change with { SkipsEpochs = true };
                }
            }
        }

        return [.. all.Values];
    }
}
