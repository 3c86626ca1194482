using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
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
        bool[] isMeasured = new bool[led.Length];
        await WaitAsync(
            led.Select(
                async (one, i) =>
                    isMeasured[i] = await one.MeasureAsync(
                        image
                            .SubscribersOf(image.NameOf(one.Partition.Topic))
                            .Select(static group => group.Id)
                            .Concat(SampledReaders?[one.Partition.Topic] ?? [])
                    )
            ),
            InspectTimeout,
            cancellationToken
        );

        PartitionMonitor[] measured = [.. led.Where((_, i) => isMeasured[i])];
        ConcurrentQueue<PartitionMonitor> stale = new(measured.OrderBy(static one => one.RefreshedAt));
        await WaitAsync(
            Enumerable.Range(0, MaxConcurrentRefreshes).Select(_ => RefreshAsync(stale, image)),
            TimeSpan.FromTicks(ReportTimeout.Ticks - Math.Min(Time.GetElapsedTime(started).Ticks, InspectTimeout.Ticks)),
            cancellationToken
        );
        stale.Clear();

        UnixMillis now = UnixMillis.From(environment.Time);
        PartitionReport?[] details = Array.ConvertAll(measured, one => one.Report(now));
        return new NodeReport(
            [.. measured.Zip(details).GroupBy(static one => one.First.Partition.Topic).Select(ReportOf)],
            scope.Groups is [] ? [] : deliveries.ReportConsumers(scope.Groups?.ToHashSet()),
            environment.Metrics.Monitoring.Totals()
        )
        {
            ActiveConsumers = scope.IsSample ? deliveries.Activity.ReportActive() : null,
            Details = [.. details.OfType<PartitionReport>()],
        };
    }

    private static async Task RefreshAsync(ConcurrentQueue<PartitionMonitor> stale, MetadataImage image)
    {
        while (stale.TryDequeue(out PartitionMonitor? next))
        {
            await next.RefreshAsync(image);
        }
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

    private TopicReport ReportOf(IGrouping<TopicId, (PartitionMonitor Monitor, PartitionReport? Details)> topic)
    {
        IEnumerable<SubscriptionReport> groups =
            from partition in topic
            let backlogs = partition.Details?.Backlogs.ToDictionary(static one => one.Group, static one => one.Counts)
            from id in partition.Monitor.Started
            group (
                Index: partition.Monitor.Partition.Partition.Value,
                Counts: backlogs?.GetValueOrDefault(id.Value) ?? default
            ) by id into positions
            select new SubscriptionReport(
                positions.Key.Value,
                [.. positions.Select(static one => one.Index)],
                positions.Sum(static one => one.Counts.Lag),
                positions.Sum(static one => one.Counts.InFlight),
                deliveries.Activity.TotalsOf(positions.Key, topic.Key)
            );
        return new TopicReport(topic.Key.Value, [.. topic.Select(static one => one.Monitor.Statistics)], [.. groups]);
    }
}
