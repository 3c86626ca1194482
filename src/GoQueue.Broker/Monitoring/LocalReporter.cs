using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Threading;

namespace GoQueue.Broker.Monitoring;

/// <summary>Builds this node's report. Thread-safe.</summary>
internal sealed class LocalReporter(
    BrokerEnvironment environment,
    PartitionTable partitions,
    DeliveryTable deliveries,
    DeliveryServices services
)
{
    private const int MaxConcurrentRefreshes = 16;

    /// <summary>A partition whose loop is blocked for longer, for example by its disk, is reported as unavailable.</summary>
    private static readonly TimeSpan InspectTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A partition that is not refreshed by then keeps its previous figures, and goes first in the next report.</summary>
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(2.5);

    private readonly ConditionalWeakTable<PartitionLoop, PartitionMonitor> monitors = [];

    /// <summary>The readers in the last sample. Only its offsets show what an undeclared group without members reads.</summary>
    public ILookup<TopicId, GroupId>? SampledReaders { get; set; }

    private TimeProvider Time => environment.Sessions ?? environment.Time;

    public async Task<NodeReport> ReportAsync(ReportScope scope, CancellationToken cancellationToken)
    {
        long started = Time.GetTimestamp();
        MetadataImage image = services.Image;
        PartitionMonitor[] led =
        [
            .. (scope.Topics?.SelectMany(topic => ReplicasOf(image, topic)) ?? partitions.InOrder())
                .Where(static loop => loop.LeadingEpoch != LeaderEpoch.None && loop.KnowsEnd)
                .Select(MonitorOf),
        ];
        HashSet<PartitionMonitor> unmeasured = await MeasureAsync(led, image, cancellationToken);
        PartitionMonitor[] measured = unmeasured.Count == 0 ? led : Array.FindAll(led, one => !unmeasured.Contains(one));
        UnixMillis refreshedAt = UnixMillis.From(services.Time);
        ConcurrentQueue<PartitionMonitor> stale = new(
            measured.Where(one => !one.TryRefreshIdle(image, refreshedAt)).OrderBy(static one => one.RefreshedAt)
        );
        await WaitAsync(
            Enumerable.Range(0, MaxConcurrentRefreshes).Select(_ => RefreshAsync(stale, image)),
            TimeSpan.FromTicks(ReportTimeout.Ticks - Math.Min(Time.GetElapsedTime(started).Ticks, InspectTimeout.Ticks)),
            cancellationToken
        );
        stale.Clear();

        UnixMillis now = UnixMillis.From(environment.Time);
        PartitionReport?[] details = Array.ConvertAll(measured, one => one.Report(now));
        return new NodeReport(
            [.. TopicsIn(measured).Select(topic => ReportOf(measured.AsSpan(topic), details.AsSpan(topic)))],
            scope.Groups is [] ? [] : deliveries.ReportConsumers(scope.Groups?.ToHashSet()),
            environment.Metrics.Monitoring.Totals()
        )
        {
            ActiveConsumers = scope.IsSample ? deliveries.Activity.ReportActive() : null,
            Details = [.. details.OfType<PartitionReport>()],
        };
    }

    /// <summary>The partitions of a topic are adjacent.</summary>
    private static IEnumerable<Range> TopicsIn(PartitionMonitor[] sorted)
    {
        for (int first = 0, end = 1; first < sorted.Length; end++)
        {
            if (end == sorted.Length || sorted[end].Partition.Topic != sorted[first].Partition.Topic)
            {
                yield return first..end;
                first = end;
            }
        }
    }

    private static async Task RefreshAsync(ConcurrentQueue<PartitionMonitor> stale, MetadataImage image)
    {
        while (stale.TryDequeue(out PartitionMonitor? next))
        {
            await next.RefreshAsync(image);
        }
    }

    /// <summary>Wakes only the partitions that have changed. Returns those that did not respond.</summary>
    private async Task<HashSet<PartitionMonitor>> MeasureAsync(
        PartitionMonitor[] led,
        MetadataImage image,
        CancellationToken cancellationToken
    )
    {
        List<(PartitionMonitor Monitor, GroupId[] Readers)> changed = [];
        foreach (Range range in TopicsIn(led))
        {
            TopicId topic = led[range.Start].Partition.Topic;
            GroupId[] readers =
            [
                .. image.SubscribersOf(image.NameOf(topic)).Select(static group => group.Id),
                .. SampledReaders?[topic] ?? [],
            ];
            foreach (PartitionMonitor one in led.AsSpan(range))
            {
                if (!one.IsCurrent(readers, image))
                {
                    changed.Add((one, readers));
                }
            }
        }

        bool[] isMeasured = new bool[changed.Count];
        await WaitAsync(
            changed.Select(async (one, i) => isMeasured[i] = await one.Monitor.MeasureAsync(one.Readers, image)),
            InspectTimeout,
            cancellationToken
        );
        return [.. changed.Where((_, i) => !isMeasured[i]).Select(static one => one.Monitor)];
    }

    private IEnumerable<PartitionLoop> ReplicasOf(MetadataImage image, TopicId id) =>
        (image.TryGetTopic(id, out TopicImage? topic) ? topic.PartitionIds() : [])
            .Select(partition => partitions.TryGet(partition, out PartitionLoop? loop, out _) ? loop : null)
            .OfType<PartitionLoop>();

    private async Task WaitAsync(IEnumerable<Task> tasks, TimeSpan timeout, CancellationToken cancellationToken)
    {
        Task all = TaskWaiting.AllAsync(tasks);
        environment.Tasks.Observe(all, "measuring partitions");
        try
        {
            await all.WithinAsync(timeout, Time, cancellationToken);
        }
        catch (Exception failure) when (failure is TimeoutException || all.IsFaulted)
        {
            // Report the partitions that responded. The observer logs a failure.
        }
    }

    private PartitionMonitor MonitorOf(PartitionLoop loop)
    {
        lock (monitors)
        {
            if (!monitors.TryGetValue(loop, out PartitionMonitor? monitor) || monitor.Epoch != loop.LeadingEpoch)
            {
                monitors.AddOrUpdate(loop, monitor = new(loop, deliveries, services));
            }

            return monitor;
        }
    }

    private TopicReport ReportOf(ReadOnlySpan<PartitionMonitor> led, ReadOnlySpan<PartitionReport?> details)
    {
        TopicId topic = led[0].Partition.Topic;
        PartitionStatistics[] statistics = new PartitionStatistics[led.Length];
        Dictionary<GroupId, (List<int> Partitions, QueueCounts Counts)> groups = [];
        for (int i = 0; i < led.Length; i++)
        {
            statistics[i] = led[i].Statistics;
            Dictionary<Guid, QueueCounts>? backlogs = details[i]?.Backlogs.ToDictionary(static one => one.Group, static one => one.Counts);
            foreach (GroupId id in led[i].Started)
            {
                ref (List<int> Partitions, QueueCounts Counts) sum = ref CollectionsMarshal.GetValueRefOrAddDefault(groups, id, out _);
                (sum.Partitions ??= []).Add(led[i].Partition.Partition.Value);
                sum.Counts = sum.Counts.Plus(backlogs?.GetValueOrDefault(id.Value) ?? default);
            }
        }

        return new TopicReport(
            topic.Value,
            statistics,
            [
                .. groups.Select(one => new SubscriptionReport(
                    one.Key.Value,
                    [.. one.Value.Partitions],
                    one.Value.Counts.Lag,
                    one.Value.Counts.InFlight,
                    deliveries.Activity.TotalsOf(one.Key, topic)
                )),
            ]
        );
    }
}
