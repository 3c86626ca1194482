using GoQueue.Broker.Delivery;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Monitoring;

/// <summary>The part of a snapshot that the metrics need until the next sample. Immutable.</summary>
internal sealed class ClusterSample
{
    private readonly HashSet<NodeId> responders;

    /// <summary>The nodes of release 0.3.0 or earlier, which export the lag of their own partitions.</summary>
    private readonly HashSet<NodeId> older;

    /// <param name="groups">The groups of the snapshot, with their trends.</param>
    public ClusterSample(ClusterSnapshot snapshot, GroupStatistics[] groups, ClusterSample? previous)
    {
        Backlogs = snapshot.Backlogs;
        Queues = [.. groups.SelectMany(static group => group.Topics, static (group, topic) => (group.Group, topic))];
        Complete = Array.FindAll(Queues, one => one.Statistics.Topic.PartitionIds().All(Backlogs.IsKnown));
        responders = [.. snapshot.Reports.Keys];
        older =
        [
            .. snapshot.Reports.Where(static one => one.Value.Details is null).Select(static one => one.Key),
            .. previous?.older.Except(responders) ?? [],
        ];
        foreach (PartitionReport partition in Backlogs.Partitions)
        {
            foreach (ScheduleReport schedule in partition.Schedules)
            {
                Schedules[(new TopicId(partition.Topic), schedule.Name)] = schedule;
            }
        }
    }

    public ClusterBacklogs Backlogs { get; }

    public (GroupImage Group, SubscriptionStatistics Statistics)[] Queues { get; }

    /// <summary>The queues whose partitions are all known. A partial count would make an autoscaler stop workers.</summary>
    public (GroupImage Group, SubscriptionStatistics Statistics)[] Complete { get; }

    public Dictionary<(TopicId Topic, string Name), ScheduleReport> Schedules { get; } = [];

    /// <summary>
    /// Returns whether a node exports the gauges of all queues. The live node with the oldest registration does, so neither a leader change
    /// nor a starting node moves a series. An isolated node does not learn that it is fenced, so it must reach half of the nodes.
    /// </summary>
    public bool IsExportedBy(NodeId node, MetadataImage image)
    {
        BrokerImage[] live = [.. image.Brokers.Where(static broker => broker.MayLead)];
        return live.Length == 0
            || (
                live.Where(broker => !older.Contains(broker.Node)).MinBy(static broker => broker.Epoch)?.Node == node
                && 2 * live.Count(broker => responders.Contains(broker.Node)) >= live.Length
            );
    }
}
