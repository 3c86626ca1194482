using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Monitoring;

/// <summary>
/// The details of all partitions at one moment. Each partition counts once, even if two nodes report it during a leader change. A
/// partition that no node reports keeps the details of the previous sample. Immutable.
/// </summary>
internal sealed class ClusterBacklogs
{
    private readonly Dictionary<(TopicPartition Partition, Guid Group), QueueCounts> backlogs = [];
    private readonly Dictionary<(Guid Group, Guid Topic), long> dead = [];

    public ClusterBacklogs(MetadataImage image, Dictionary<NodeId, NodeReport> reports, ClusterBacklogs? previous)
    {
        foreach ((NodeId node, NodeReport report) in reports)
        {
            foreach (
                TopicPartition id in report.Topics.SelectMany(
                    static topic => topic.Partitions,
                    static (topic, one) => IdOf(topic.Id, one.Partition)
                )
            )
            {
                if (!Sources.TryAdd(id, node) && image.TryGetPartition(id, out PartitionImage? partition) && partition.Leader == node)
                {
                    Sources[id] = node;
                }
            }
        }

        Partitions =
        [
            .. reports.SelectMany(report => (report.Value.Details ?? []).Where(one => Sources.GetValueOrDefault(IdOf(one)) == report.Key)),
            .. (previous?.Partitions ?? []).Where(one => !Sources.ContainsKey(IdOf(one)) && image.TryGetPartition(IdOf(one), out _)),
        ];
        foreach (PartitionReport partition in Partitions)
        {
            foreach (BacklogReport backlog in partition.Backlogs)
            {
                backlogs[(IdOf(partition), backlog.Group)] = backlog.Counts;
            }

            foreach ((Guid group, Guid source, long messages) in partition.DeadLetters)
            {
                dead[(group, source)] = dead.GetValueOrDefault((group, source)) + messages;
            }
        }
    }

    /// <summary>The node whose report counts for each available partition.</summary>
    public Dictionary<TopicPartition, NodeId> Sources { get; } = [];

    public PartitionReport[] Partitions { get; }

    /// <summary>The topics in which each group has a backlog in an unavailable partition.</summary>
    public ILookup<Guid, TopicId> UnavailableTopics =>
        field ??= backlogs
            .Keys.Where(key => !Sources.ContainsKey(key.Partition))
            .ToLookup(static key => key.Group, static key => key.Partition.Topic);

    public QueueCounts? Find(GroupId group, TopicPartition partition) =>
        backlogs.TryGetValue((partition, group.Value), out QueueCounts counts) ? counts : null;

    public long DeadOf(GroupId group, TopicId topic) => dead.GetValueOrDefault((group.Value, topic.Value));

    private static TopicPartition IdOf(PartitionReport report) => IdOf(report.Topic, report.Partition);

    private static TopicPartition IdOf(Guid topic, int partition) => new(new TopicId(topic), new PartitionIndex(partition));
}
