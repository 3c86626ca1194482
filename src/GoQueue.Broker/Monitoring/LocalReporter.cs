using System.Runtime.CompilerServices;
using GoQueue.Broker.Delivery;
using GoQueue.Broker.Offsets;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Offsets;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Monitoring;

/// <summary>Builds this node's report. An unchanged partition is served from a cache, so idle partition loops are not woken.</summary>
internal sealed class LocalReporter(
    BrokerEnvironment environment,
    PartitionTable partitions,
    IMetadataLog metadata,
    DeliveryTable deliveries
)
{
    /// <summary>A partition whose loop is blocked for longer, for example by its disk, is reported as unavailable.</summary>
    private static readonly TimeSpan InspectTimeout = TimeSpan.FromSeconds(2);

    private readonly ConditionalWeakTable<PartitionLoop, Measurement> cache = [];

    public async Task<NodeReport> ReportAsync(TopicId? only, CancellationToken cancellationToken)
    {
        PartitionLoop[] led =
        [
            .. partitions.InOrder().Where(loop => loop.LeadingEpoch != LeaderEpoch.None && (only is null || loop.Partition.Topic == only)),
        ];
        Measurement?[] measured = new Measurement?[led.Length];
        try
        {
            await TaskWaiting
                .AllAsync(led.Select(async (loop, i) => measured[i] = await MeasureAsync(loop)))
                .WithinAsync(InspectTimeout, environment.Sessions ?? environment.Time, cancellationToken);
        }
        catch (TimeoutException)
        {
            // Report the partitions that responded.
        }

        return new NodeReport(
            [.. measured.OfType<Measurement>().GroupBy(static one => one.Partition.Topic).Select(ReportOf)],
            deliveries.ReportConsumers(),
            environment.Metrics.Monitoring.Totals()
        );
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
        CursorPart cursors = state.Cursors;
        OffsetRegistry offsets = metadata.Image.Offsets;
        LogVersion version = VersionOf(loop);
        (Offset start, Offset end) = (version.Start, version.StableEnd);
        Dictionary<GroupId, Position> positions = offsets
            .CursorsIn(loop.Partition, state, end)
            .ToDictionary(
                static one => one.Key,
                one => new Position(
                    one.Value.Start,
                    cursors.CountMessages(Offset.Zero, one.Value.Start),
                    cursors.CountUnsettled(one.Value, start, end)
                )
            );
        if (cache.TryGetValue(loop, out Measurement? previous) && previous.Version.Epoch == version.Epoch)
        {
            foreach ((GroupId group, Position position) in positions)
            {
                if (previous.Positions.TryGetValue(group, out Position before) && position.Committed > before.Committed)
                {
                    deliveries.Activity.CountersOf(group, loop.Partition.Topic).Committed(Math.Max(0, position.Passed - before.Passed));
                }
            }
        }

        PartitionStatistics statistics = new(
            loop.Partition.Partition.Value,
            start.Value,
            version.HighWatermark.Value,
            cursors.CountMessages(start, end),
            cursors.CountMessages(Offset.Zero, end),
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
    private readonly record struct Position(Offset Committed, long Passed, long Lag);

    private sealed record Measurement(
        TopicPartition Partition,
        LogVersion Version,
        StoredOffset[] Stored,
        PartitionStatistics Statistics,
        Dictionary<GroupId, Position> Positions
    );
}
