using System.Runtime.InteropServices;
using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.Polling;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Monitoring;

/// <summary>The reports of all responding nodes at one moment, joined with the metadata.</summary>
internal sealed class ClusterSnapshot
{
    private readonly ILookup<Guid, (TopicId Topic, SubscriptionReport Report)> subscriptions;
    private readonly HashSet<SubscriptionReport> withoutDetails;

    public ClusterSnapshot(MetadataImage image, Dictionary<NodeId, NodeReport> reports, ReportScope scope, ClusterBacklogs backlogs)
    {
        Image = image;
        Backlogs = backlogs;
        withoutDetails =
        [
            .. reports
                .Values.Where(static report => report.Details is null)
                .SelectMany(static report => report.Topics)
                .SelectMany(static topic => topic.Groups),
        ];
        Reports = reports;
        Partitions = new(backlogs.Sources.Count);
        TopicReport[] topics = [.. reports.Values.SelectMany(static report => report.Topics)];
        foreach (TopicReport topic in topics)
        {
            foreach (PartitionStatistics partition in topic.Partitions)
            {
                Partitions[new TopicPartition(new TopicId(topic.Id), new PartitionIndex(partition.Partition))] = partition;
            }
        }

        subscriptions = topics
            .SelectMany(static topic => topic.Groups.Select(group => (Topic: new TopicId(topic.Id), Report: group)))
            .ToLookup(static one => one.Report.Id);
        ILookup<Guid, ConsumerStatistics> consumers = reports
            .Values.SelectMany(static report => report.Consumers)
            .ToLookup(static one => one.Group, static one => one.Consumer);
        ILookup<Guid, byte[]> active = reports
            .Values.SelectMany(static report => report.ActiveConsumers ?? [])
            .ToLookup(static one => one.Group, static one => one.Hashes);
        HashSet<TopicId>? only = scope.Topics?.ToHashSet();
        Groups =
        [
            .. GroupsIn(scope)
                .Select(group => new GroupStatistics(group, TopicsOf(group, only), Merge(consumers[group.Id.Value]))
                {
                    UnlistedConsumers = CountDistinct(active[group.Id.Value]),
                })
                .Where(group => only is null || group.Topics.Count > 0 || scope.Groups?.Contains(group.Group.Id) is true),
        ];
    }

    public MetadataImage Image { get; }

    public ClusterBacklogs Backlogs { get; }

    public Dictionary<NodeId, NodeReport> Reports { get; }

    public Dictionary<TopicPartition, PartitionStatistics> Partitions { get; }

    /// <summary>The groups, without their trends.</summary>
    public IReadOnlyList<GroupStatistics> Groups { get; }

    private IEnumerable<GroupImage> GroupsIn(ReportScope scope) =>
        scope.Topics is null
            ? Image.Groups
            : subscriptions
                .Select(static one => one.Key)
                .Concat(Backlogs.UnavailableTopics.Select(static one => one.Key))
                .Select(static id => new GroupId(id))
                .Concat(scope.Groups ?? [])
                .Select(id => Image.TryGetGroup(id, out GroupImage? group) ? group : null)
                .OfType<GroupImage>()
                .Concat(scope.Topics.SelectMany(topic => Image.SubscribersOf(Image.NameOf(topic))))
                .DistinctBy(static group => group.Id)
                .OrderBy(static group => group.Name, StringComparer.Ordinal);

    private SubscriptionStatistics[] TopicsOf(GroupImage group, HashSet<TopicId>? only)
    {
        ILookup<TopicId, SubscriptionReport> reported = subscriptions[group.Id.Value]
            .ToLookup(static one => one.Topic, static one => one.Report);
        IEnumerable<TopicId> topics =
            group.Members.Count > 0
                ? group.Topics.Select(static topic => topic.Id)
                : reported.Select(static topic => topic.Key).Concat(Backlogs.UnavailableTopics[group.Id.Value]);
        return
        [
            .. topics
                .Union(GroupSubscriptions.TopicsOf(Image, group).Select(static topic => topic.Id))
                .Where(id => only?.Contains(id) is not false)
                .Select(id => Image.TryGetTopic(id, out TopicImage? topic) ? Sum(group, topic, [.. reported[id]]) : null)
                .OfType<SubscriptionStatistics>()
                .OrderBy(static one => one.Topic.Name, StringComparer.Ordinal),
        ];
    }

    /// <summary>A leader may not know yet that the group reads the topic. All messages of its partition then count as lag.</summary>
    private SubscriptionStatistics Sum(GroupImage group, TopicImage topic, SubscriptionReport[] reports)
    {
        HashSet<int> started = [.. reports.SelectMany(static report => report.Partitions)];
        SubscriptionReport[] older = Array.FindAll(reports, withoutDetails.Contains);
        long olderLag = older.Sum(static report => report.Lag);
        QueueCounts counts = default;
        int unavailable = 0;
        foreach (TopicPartition partition in topic.PartitionIds())
        {
            unavailable += Partitions.TryGetValue(partition, out PartitionStatistics? statistics) ? 0 : 1;
            bool isUnread = statistics is not null && !started.Contains(partition.Partition.Value);
            if (!isUnread || GroupPosition.HasUnreadLag(group, Image, partition))
            {
                counts = counts.Plus(Backlogs.Find(group.Id, partition) ?? new(isUnread ? statistics!.Messages : 0, 0, 0, 0, 0));
            }
        }

        return new SubscriptionStatistics(
            topic,
            counts.Lag + olderLag,
            counts.InFlight + older.Sum(static report => report.InFlight),
            unavailable
        )
        {
            Counts = counts,
            Dead = Backlogs.DeadOf(group.Id, topic.Id),
        };
    }

    private static int CountDistinct(IEnumerable<byte[]> hashes) =>
        hashes.SelectMany(static ofNode => MemoryMarshal.Cast<byte, long>(ofNode.AsSpan()).ToArray()).Distinct().Count();

    private static ConsumerStatistics[] Merge(IEnumerable<ConsumerStatistics> reported) =>
        [
            .. reported
                .GroupBy(static one => one.Name, StringComparer.Ordinal)
                .OrderBy(static parts => parts.Key, StringComparer.Ordinal)
                .Select(static parts => new ConsumerStatistics(
                    parts.Key,
                    parts.Min(static one => one.SinceLastPoll),
                    parts.Any(static one => one.IsActive),
                    parts.Sum(static one => one.InFlight),
                    parts.Sum(static one => one.AckRate),
                    parts.Sum(static one => one.FailureRate)
                )),
        ];
}
