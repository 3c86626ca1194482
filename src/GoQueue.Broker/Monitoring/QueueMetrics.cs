using System.Diagnostics.Metrics;
using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.Activity;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Monitoring;

/// <summary>The metrics of each group in each topic, and those of schedules. A scrape reads only the last sample and counters.</summary>
internal sealed class QueueMetrics(
    Meter meter,
    BrokerOptions options,
    IMetadataLog metadata,
    ClusterMonitor monitor,
    ActivityRegistry activity
)
{
    private ClusterSample? Exported => monitor.Latest is { } sample && sample.IsExportedBy(options.Node, metadata.Image) ? sample : null;

    public void Register()
    {
        Gauge("lag.messages", null, "Consumer lag of a group in a topic.", static queue => queue.Counts.Lag, hasRedrives: true);
        Gauge("ready.messages", null, "Messages that a poll could get now.", static queue => queue.Counts.Ready);
        Gauge("oldest.ready.age", "ms", "The longest time for which a message has been ready.", static queue =>
            queue.Counts.ReadyAgeMillis
        );
        Gauge("in.flight.messages", null, "Messages that consumers hold.", static queue => queue.InFlight);
        Gauge("retrying.messages", null, "Failed messages that wait for their next attempt.", static queue => queue.Counts.Retrying);
        Gauge("dead.messages", null, "Dead letters that were neither redriven nor discarded.", static queue => queue.Dead);
        Gauge("failing", null, "1 while messages keep failing and none succeeds.", static queue => queue.Trend.IsFailing ? 1 : 0);
        Gauge("blocked", "ms", "How long messages have waited behind messages in flight that do not end.", static queue =>
            (long)queue.Trend.Blocked.TotalMilliseconds
        );
        Counter("messages.consumed", "Deliveries, or the advance of a Kafka group's offsets.", (group, counters) =>
            metadata.Image.Offsets.Contains(group.Id) ? counters.Totals.Committed : counters.Deliveries
        );
        Counter("messages.acknowledged", "Acknowledged messages, or the advance of an exclusive group's offsets.", (group, counters) =>
            group.Type == GroupType.Exclusive || metadata.Image.Offsets.Contains(group.Id)
                ? counters.Totals.Committed
                : counters.Totals.Acknowledged
        );
        Counter("messages.failed", "Nacks, rejections and expired leases.", static (_, counters) => counters.Totals.Failed);
        Counter("visibility.timeout", "Deliveries whose lease expired.", static (_, counters) => counters.Expiries);
        Counter("dlq", "Messages that a group has dead-lettered in a topic.", static (_, counters) => counters.Totals.DeadLettered);
        meter.CreateObservableGauge(
            "goqueue.groups.unavailable.partitions",
            UnavailablePartitions,
            null,
            "Partitions that the last sample of a group in a topic could not measure."
        );
        meter.CreateObservableGauge("goqueue.consumer.lag", PartitionLags, null, "Consumer lag of a group in a partition.");
        meter.CreateObservableGauge(
            "goqueue.schedule.last.run.failing",
            () => OfSchedules(static one => one.IsFailing ? 1 : 0),
            null,
            "1 if the last run of a schedule has failed or is retrying."
        );
        meter.CreateObservableGauge(
            "goqueue.schedule.last.success.timestamp",
            () => OfSchedules(static one => Math.Max(0, one.LastSuccess)),
            "ms",
            "When a run of a schedule last finished; 0 if none is known."
        );
    }

    private static Measurement<long> Measure(long value, GroupImage group, TopicImage topic) =>
        new(value, new("group", group.Name), new("topic", topic.Name));

    private void Gauge(string name, string? unit, string description, Func<SubscriptionStatistics, long> value, bool hasRedrives = false) =>
        meter.CreateObservableGauge(
            $"goqueue.groups.{name}",
            () => QueuesOf(Exported, hasRedrives).Select(one => Measure(value(one.Statistics), one.Group, one.Statistics.Topic)),
            unit,
            description
        );

    private void Counter(string name, string description, Func<GroupImage, SettlementCounters, long> value) =>
        meter.CreateObservableCounter($"goqueue.{name}", () => Count(metadata.Image, value), null, description);

    private IEnumerable<Measurement<long>> Count(MetadataImage image, Func<GroupImage, SettlementCounters, long> value)
    {
        foreach (((GroupId Group, TopicId Topic) key, SettlementCounters counters) in activity.Subscriptions)
        {
            if (
                image.TryGetGroup(key.Group, out GroupImage? group)
                && image.TryGetTopic(key.Topic, out TopicImage? topic)
                && !RedriveGroups.IsHidden(image, group.Name)
            )
            {
                yield return Measure(value(group, counters), group, topic);
            }
        }
    }

    private IEnumerable<(GroupImage Group, SubscriptionStatistics Statistics)> QueuesOf(ClusterSample? sample, bool hasRedrives)
    {
        MetadataImage image = metadata.Image;
        return (sample?.Complete ?? []).Where(one =>
            image.TryGetGroup(one.Group.Id, out _)
            && image.TryGetTopic(one.Statistics.Topic.Id, out _)
            && (hasRedrives || !RedriveGroups.IsHidden(image, one.Group.Name))
        );
    }

    /// <summary>Includes the queues that have no other gauges, because a partition has never been measured.</summary>
    private IEnumerable<Measurement<long>> UnavailablePartitions() =>
        (Exported?.Queues ?? [])
            .Where(one => one.Statistics.UnavailablePartitions > 0 && !RedriveGroups.IsHidden(metadata.Image, one.Group.Name))
            .Select(static one => Measure(one.Statistics.UnavailablePartitions, one.Group, one.Statistics.Topic));

    private IEnumerable<Measurement<long>> PartitionLags()
    {
        ClusterSample? sample = options.HasPartitionMetrics ? Exported : null;
        return from queue in QueuesOf(sample, hasRedrives: true)
            from partition in queue.Statistics.Topic.PartitionIds()
            select new Measurement<long>(
                sample!.Backlogs.Find(queue.Group.Id, partition)?.Lag ?? 0,
                new("group", queue.Group.Name),
                new("topic", queue.Statistics.Topic.Name),
                new("partition", partition.Partition.Value)
            );
    }

    private IEnumerable<Measurement<long>> OfSchedules(Func<ScheduleReport, long> value)
    {
        MetadataImage image = metadata.Image;
        return (Exported?.Schedules ?? [])
            .Where(one => image.TryGetTopic(one.Key.Topic, out _))
            .Select(one => new Measurement<long>(
                value(one.Value),
                new("topic", image.NameOf(one.Key.Topic)),
                new("schedule", one.Key.Name)
            ));
    }
}
