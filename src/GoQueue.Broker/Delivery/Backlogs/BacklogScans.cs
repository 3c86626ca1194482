using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Maintenance;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Metadata.Groups.Filters;

namespace GoQueue.Broker.Delivery.Backlogs;

/// <summary>Holds the <see cref="BacklogScan"/> of each filtered group in the partitions that this node leads. Thread-safe.</summary>
internal sealed class BacklogScans(DeliveryServices services)
{
    private readonly PrunedMap<(ILeaderPartition Partition, LeaderEpoch Epoch, GroupId Group), BacklogScan> scans = new(
        (key, scan) => key.Partition.LeadingEpoch != key.Epoch || services.SettingsOf(key.Group).Filter != scan.Filter
    );

    /// <summary>Returns null if the group has no filter.</summary>
    public BacklogScan? Of(ILeaderPartition partition, GroupId group)
    {
        if (services.SettingsOf(group).Filter is not { } filter)
        {
            return null;
        }

        (ILeaderPartition, LeaderEpoch, GroupId) key = (partition, partition.LeadingEpoch, group);
        if (!scans.TryGetValue(key, out BacklogScan? scan) || scan.Filter != filter)
        {
            scan = new BacklogScan(group, GroupFilter.Parse(filter).Value, new GroupPartitionView(partition, group, services), services);
            scans.Set(key, scan);
        }

        return scan;
    }
}
