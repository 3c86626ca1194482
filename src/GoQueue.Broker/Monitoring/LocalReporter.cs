using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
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

    public GroupRoles Roles => field is { } known && ReferenceEquals(known.Image, services.Image) ? known : field = new(services.Image);

    private TimeProvider Time => environment.Sessions ?? environment.Time;

    /// <param name="isSample">Whether the consumers are only counted, so that thousands of idle ones cost almost nothing.</param>
    public async Task<NodeReport> ReportAsync(TopicId? only, bool isSample, CancellationToken cancellationToken)
    {
        long started = Time.GetTimestamp();
        GroupRoles roles = Roles;
        PartitionMonitor[] led =
        [
            .. partitions
                .InOrder()
                .Where(loop => (only is null || loop.Partition.Topic == only) && loop.LeadingEpoch != LeaderEpoch.None && loop.KnowsEnd)
                .Select(MonitorOf),
        ];
        bool[] isMeasured = new bool[led.Length];
        await WaitAsync(
            led.Select(
                async (one, i) =>
                    isMeasured[i] = await one.MeasureAsync(
                        roles.Subscribers[one.Partition.Topic].Concat(SampledReaders?[one.Partition.Topic] ?? [])
                    )
            ),
            InspectTimeout,
            cancellationToken
        );

        PartitionMonitor[] measured = [.. led.Where((_, i) => isMeasured[i])];
        ConcurrentQueue<PartitionMonitor> stale = new(measured.OrderBy(static one => one.RefreshedAt));
        await WaitAsync(
            Enumerable.Range(0, MaxConcurrentRefreshes).Select(_ => RefreshAsync(stale, roles)),
            TimeSpan.FromTicks(ReportTimeout.Ticks - Math.Min(Time.GetElapsedTime(started).Ticks, InspectTimeout.Ticks)),
            cancellationToken
        );
        stale.Clear();

        UnixMillis now = UnixMillis.From(environment.Time);
        PartitionReport?[] details = Array.ConvertAll(measured, one => one.Report(now));
        return new NodeReport(
            [.. measured.Zip(details).GroupBy(static one => one.First.Partition.Topic).Select(ReportOf)],
            isSample ? [] : deliveries.ReportConsumers(),
            environment.Metrics.Monitoring.Totals()
        )
        {
            ActiveConsumers = isSample ? deliveries.Activity.ReportActive() : null,
            Details = [.. details.OfType<PartitionReport>()],
        };
    }

    private static async Task RefreshAsync(ConcurrentQueue<PartitionMonitor> stale, GroupRoles roles)
    {
        while (stale.TryDequeue(out PartitionMonitor? next))
        {
            await next.RefreshAsync(roles);
        }
    }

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
