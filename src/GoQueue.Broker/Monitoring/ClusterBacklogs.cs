using GoQueue.Broker.Delivery;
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
    private readonly UnixMillis time;

    /// <summary>The unavailable partitions that an earlier sample has measured.</summary>
    private readonly HashSet<TopicPartition> remembered;

    /// <param name="topics">The topics to which the reports are restricted.</param>
    public ClusterBacklogs(
        MetadataImage image,
        Dictionary<NodeId, NodeReport> reports,
        ClusterBacklogs? previous,
        UnixMillis now,
        TopicId[]? topics = null
    )
    {
        time = now;
        Sources = new(reports.Values.Sum(static report => report.PartitionCount));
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

        IEnumerable<TopicPartition> known =
            previous is null ? []
            : topics is null ? previous.Sources.Keys.Concat(previous.remembered)
            : topics.SelectMany(id => image.TryGetTopic(id, out TopicImage? topic) ? topic.PartitionIds() : []).Where(previous.IsKnown);
        remembered = [.. known.Where(id => !Sources.ContainsKey(id) && image.TryGetPartition(id, out _))];
        Partitions =
        [
            .. reports.SelectMany(report => (report.Value.Details ?? []).Where(one => Sources.GetValueOrDefault(IdOf(one)) == report.Key)),
            .. (remembered.Count > 0 ? previous!.Partitions : []).Where(one => remembered.Contains(IdOf(one))),
        ];
        foreach (PartitionReport partition in Partitions)
        {
            foreach (BacklogReport backlog in partition.Backlogs)
            {
                backlogs[(IdOf(partition), backlog.Group)] = previous?.LimitAge(IdOf(partition), backlog, now) ?? backlog.Counts;
            }

            foreach ((Guid group, Guid source, long messages) in partition.DeadLetters)
            {
                dead[(group, source)] = dead.GetValueOrDefault((group, source)) + messages;
            }
        }
    }

    /// <summary>The node whose report counts for each available partition.</summary>
    public Dictionary<TopicPartition, NodeId> Sources { get; }

    public PartitionReport[] Partitions { get; }

    /// <summary>The topics in which each group has a backlog in an unavailable partition.</summary>
    public ILookup<Guid, TopicId> UnavailableTopics =>
        field ??= backlogs
            .Keys.Where(key => !Sources.ContainsKey(key.Partition))
            .ToLookup(static key => key.Group, static key => key.Partition.Topic);

    /// <summary>Returns false if no leader of the partition has responded since this node started.</summary>
    public bool IsKnown(TopicPartition partition) => Sources.ContainsKey(partition) || remembered.Contains(partition);

    public QueueCounts? Find(GroupId group, TopicPartition partition) =>
        backlogs.TryGetValue((partition, group.Value), out QueueCounts counts) ? counts : null;

    public long DeadOf(GroupId group, TopicId topic) => dead.GetValueOrDefault((group.Value, topic.Value));

    private static TopicPartition IdOf(PartitionReport report) => IdOf(report.Topic, report.Partition);

    private static TopicPartition IdOf(Guid topic, int partition) => new(new TopicId(topic), new PartitionIndex(partition));

    /// <summary>
    /// An age grows no faster than time. A new leader knows only the timestamp of an inherited message, which can be much older.
    /// </summary>
    private QueueCounts LimitAge(TopicPartition partition, BacklogReport later, UnixMillis now)
    {
        long limit = backlogs.GetValueOrDefault((partition, later.Group)).ReadyAgeMillis + Math.Max(0, now.Value - time.Value);
        return IsKnown(partition) ? later.Counts with { ReadyAgeMillis = Math.Min(later.Counts.ReadyAgeMillis, limit) } : later.Counts;
    }
}
