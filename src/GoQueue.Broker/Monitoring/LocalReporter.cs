using System.Runtime.CompilerServices;
using GoQueue.Broker.Cursors;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;
using GoQueue.Partitions;

namespace GoQueue.Broker.Monitoring;

/// <summary>Builds this node's report. An unchanged partition is served from a cache, so idle partition loops are not woken.</summary>
internal sealed class LocalReporter(
    BrokerEnvironment environment,
    PartitionTable partitions,
    IMetadataLog metadata,
    IPartitionRoutes routes,
    DeliveryTable deliveries
)
{
    /// <summary>Counting expired messages reads the log, so each report refreshes only the oldest counts.</summary>
    private const int MaxExpiryQueries = 64;

    /// <summary>A partition whose loop is blocked for longer, for example by its disk, is reported as unavailable.</summary>
    private static readonly TimeSpan InspectTimeout = TimeSpan.FromSeconds(2);

    private readonly ConditionalWeakTable<PartitionLoop, Measurement> cache = [];
    private long expiryRound;

    /// <param name="isSample">Whether the consumers are only counted, so that thousands of idle ones cost almost nothing.</param>
    public async Task<NodeReport> ReportAsync(TopicId? only, bool isSample, CancellationToken cancellationToken)
    {
        PartitionLoop[] led =
        [
            .. partitions
                .InOrder()
                .Where(loop => loop.LeadingEpoch != LeaderEpoch.None && loop.KnowsEnd && (only is null || loop.Partition.Topic == only)),
        ];
        Measurement?[] measured = new Measurement?[led.Length];
        try
        {
            await TaskWaiting
                .AllAsync(led.Select(async (loop, i) => measured[i] = await MeasureAsync(loop)))
                .WithinAsync(InspectTimeout, environment.Sessions ?? environment.Time, cancellationToken);
            await CountExpiredAsync(measured.OfType<Measurement>(), cancellationToken)
                .WithinAsync(InspectTimeout / 4, environment.Sessions ?? environment.Time, cancellationToken);
        }
        catch (TimeoutException)
        {
            // Report the partitions that responded.
        }

        return new NodeReport(
            [.. measured.OfType<Measurement>().GroupBy(static one => one.Partition.Topic).Select(ReportOf)],
            isSample ? [] : deliveries.ReportConsumers(),
            environment.Metrics.Monitoring.Totals()
        )
        {
            ActiveConsumers = isSample ? deliveries.Activity.ReportActive() : null,
        };
    }

    private async Task CountExpiredAsync(IEnumerable<Measurement> measured, CancellationToken cancellationToken)
    {
        long round = Interlocked.Increment(ref expiryRound);
        IEnumerable<(TopicPartition, GroupId, Position)> oldestFirst =
            from partition in measured
            from position in partition.Positions
            where position.Value.Unsettled > 0
            orderby position.Value.ExpiryRound
            select (partition.Partition, position.Key, position.Value);
        foreach ((TopicPartition partition, GroupId group, Position position) in oldestFirst.Take(MaxExpiryQueries))
        {
            position.ExpiryRound = round;
            position.Expired =
                position.Unsettled - await Backlog.WithoutExpiredAsync(routes, partition, group, position.Unsettled, cancellationToken);
        }
    }

    private TopicReport ReportOf(IGrouping<TopicId, Measurement> topic)
    {
        IEnumerable<SubscriptionReport> groups =
            from partition in topic
            from position in partition.Positions
            group (partition.Partition, position.Value.Lag) by position.Key into positions
            select new SubscriptionReport(
                positions.Key.Value,
                [.. positions.Select(static one => one.Partition.Partition.Value)],
                positions.Sum(static one => one.Lag),
                positions.Sum(one => (long)deliveries.InFlightOf(one.Partition, positions.Key)),
                deliveries.Activity.TotalsOf(positions.Key, topic.Key)
            );
        return new TopicReport(topic.Key.Value, [.. topic.Select(static one => one.Statistics)], [.. groups]);
    }

    private async ValueTask<Measurement?> MeasureAsync(PartitionLoop loop)
    {
        if (
            cache.TryGetValue(loop, out Measurement? cached)
            && cached.Version == VersionOf(loop)
            && cached.Stored.SequenceEqual(metadata.Image.Offsets.In(loop.Partition))
        )
        {
            return cached;
        }

        return (await loop.InspectAsync(state => Measure(loop, state))).TryGet(out Measurement? measured, out _) ? measured : null;
    }

    /// <summary>Runs on the partition loop, which serializes the updates of the partition's cache entry.</summary>
    private Measurement Measure(PartitionLoop loop, PartitionState state)
    {
        GroupBacklog all = GroupBacklog.OfAll(state);
        OffsetRegistry offsets = metadata.Image.Offsets;
        LogVersion version = VersionOf(loop);
        (Offset start, Offset end) = (version.Start, version.StableEnd);
        Dictionary<GroupId, Position> positions = offsets
            .CursorsIn(loop.Partition, state, end)
            .ToDictionary(
                static one => one.Key,
                one => new Position(
                    one.Value.Start,
                    all.Count(Offset.Zero, one.Value.Start),
                    new GroupBacklog(state, one.Value).Count(start, end)
                )
            );
        if (cache.TryGetValue(loop, out Measurement? previous) && previous.Version.Epoch == version.Epoch)
        {
            foreach ((GroupId group, Position position) in positions)
            {
                if (!previous.Positions.TryGetValue(group, out Position? before))
                {
                    continue;
                }

                position.ExpiryRound = before.ExpiryRound;
                position.Expired = position.Committed == before.Committed && previous.Version.Start == start ? before.Expired : 0;
                if (metadata.Image.TryGetGroup(group, out GroupImage? image) && image.Settings?.Filter is not null)
                {
                    position.Expired = Math.Max(0, position.Unsettled - before.Lag); // most new messages may not match
                }

                if (position.Committed > before.Committed)
                {
                    deliveries.Activity.CountersOf(group, loop.Partition.Topic).Committed(Math.Max(0, position.Passed - before.Passed));
                }
            }
        }

        PartitionStatistics statistics = new(
            loop.Partition.Partition.Value,
            start.Value,
            version.HighWatermark.Value,
            all.Count(start, end),
            all.Count(Offset.Zero, end),
            version.SizeBytes
        );
        Measurement measured = new(loop.Partition, version, [.. offsets.In(loop.Partition)], statistics, positions);
        cache.AddOrUpdate(loop, measured);
        return measured;
    }

    private static LogVersion VersionOf(PartitionLoop loop) =>
        new(loop.LeadingEpoch, loop.LogStart, loop.StableEnd, loop.HighWatermark, loop.LogEnd, loop.SizeBytes);

    private readonly record struct LogVersion(
        LeaderEpoch Epoch,
        Offset Start,
        Offset StableEnd,
        Offset HighWatermark,
        Offset End,
        long SizeBytes
    );

    /// <param name="Passed">The number of messages below the committed offset.</param>
    private sealed record Position(Offset Committed, long Passed, long Unsettled)
    {
        /// <summary>The last known number of unsettled messages that have expired or do not match the filter.</summary>
        public long Expired { get; set; }

        public long ExpiryRound { get; set; }

        public long Lag => Math.Max(0, Unsettled - Expired);
    }

    private sealed record Measurement(
        TopicPartition Partition,
        LogVersion Version,
        StoredOffset[] Stored,
        PartitionStatistics Statistics,
        Dictionary<GroupId, Position> Positions
    );
}
