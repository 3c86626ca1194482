using GoQueue.Core;
using GoQueue.Metadata.Cluster;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// A partition leader's proposal of a new ISR. Preconditions (R6): the proposer leads in this leader epoch; the partition epoch is
/// unchanged; every member is a replica, registered with the broker epoch from its fetches; and no new member is fenced or stopping.
/// </summary>
/// <param name="Members">1 to 16 distinct replicas, including the leader.</param>
public sealed record AlterInSyncCommand(
    TopicPartition Partition,
    NodeId Leader,
    LeaderEpoch LeaderEpoch,
    PartitionEpoch Expected,
    IReadOnlyList<InSyncMember> Members
) : MetadataCommand
{
    public override Error? Validate()
    {
        bool fits =
            Partition.Topic.Value != Guid.Empty
            && Partition.Partition.Value is >= 0 and < Topics.PartitionLayout.MaxPartitions
            && LeaderEpoch >= LeaderEpoch.Zero
            && Expected >= PartitionEpoch.Zero
            && Members.Count is >= 1 and <= Topics.PartitionImage.MaxReplicas
            && Members.Any(member => member.Node == Leader)
            && Members.Select(member => member.Node).Distinct().Count() == Members.Count
            && Members.All(member => !member.Epoch.IsNone);
        if (!fits)
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"the proposed ISR of partition {Partition} is inconsistent: leader {Leader}, members {string.Join(' ', Members)}"
            );
        }

        foreach (InSyncMember member in Members)
        {
            if (ClusterName.Validate(member.Node.Value, "node id") is { } wrong)
            {
                return wrong;
            }
        }

        return null;
    }
}

/// <summary>A replica and the broker epoch in which the leader saw it caught up.</summary>
public readonly record struct InSyncMember(NodeId Node, BrokerEpoch Epoch);
