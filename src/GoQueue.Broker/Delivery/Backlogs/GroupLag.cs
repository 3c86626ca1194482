using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using GoQueue.Broker.Cursors;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Positions;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery.Backlogs;

/// <summary>
/// Measures consumer lag for the metrics, whether or not a group has consumers. The sum over all nodes is a group's lag. Each leader
/// reports the partitions in which the group has a committed offset; <see cref="UnreadLag"/> adds the other partitions of those topics.
/// </summary>
internal sealed class GroupLag(
    BrokerEnvironment environment,
    PartitionTable partitions,
    IMetadataLog metadata,
    IPartitionRoutes routes,
    GroupPositions positions
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly UnreadLag unread = new(routes, positions);
    private readonly ConditionalWeakTable<PartitionLoop, Counted> cache = [];

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using PeriodicTimer timer = new(Interval, environment.Time);
        try
        {
            while (await timer.WaitForNextTickAsync(cancellationToken))
            {
                await MeasureAsync(cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Shutting down.
        }
    }

    private static Measurement<long>[] ToMeasurements(SortedDictionary<(string Group, string Topic), long> counts) =>
        [
            .. counts.Select(static count => new Measurement<long>(
                count.Value,
                new KeyValuePair<string, object?>("group", count.Key.Group),
                new KeyValuePair<string, object?>("topic", count.Key.Topic)
            )),
        ];

    private async Task MeasureAsync(CancellationToken cancellationToken)
    {
        OffsetRegistry offsets = metadata.Image.Offsets;
        PartitionLoop[] led =
        [
            .. partitions
                .InOrder()
                .Where(loop => loop.LeadingEpoch != LeaderEpoch.None && (loop.HasGroups || offsets.In(loop.Partition).Any())),
        ];
        Result<(GroupId Group, long Messages, long Failed)[]>[] counts = new Result<(GroupId, long, long)[]>[led.Length];
        await TaskWaiting.AllAsync(led.Select(async (loop, i) => counts[i] = await CountAsync(loop, offsets)));

        MetadataImage image = metadata.Image;
        SortedDictionary<(string Group, string Topic), long> lags = [];
        SortedDictionary<(string Group, string Topic), long> retrying = [];
        List<(GroupId Group, TopicPartition Partition)> read = [];
        for (int i = 0; i < led.Length; i++)
        {
            if (
                !counts[i].TryGet(out (GroupId Group, long Messages, long Failed)[]? groups, out _)
                || !image.TryGetTopic(led[i].Partition.Topic, out TopicImage? topic)
            )
            {
                continue;
            }

            foreach ((GroupId id, long messages, long failed) in groups)
            {
                if (image.TryGetGroup(id, out GroupImage? group))
                {
                    long live = led[i].KnowsEnd
                        ? await Backlog.WithoutExpiredAsync(routes, led[i].Partition, id, messages, cancellationToken)
                        : messages;
                    lags[(group.Name, topic.Name)] = lags.GetValueOrDefault((group.Name, topic.Name)) + live;
                    retrying[(group.Name, topic.Name)] = retrying.GetValueOrDefault((group.Name, topic.Name)) + Math.Min(failed, live);
                    read.Add((id, led[i].Partition));
                }
            }
        }

        foreach ((string group, string topic, long messages) in await unread.CountAsync(image, read, cancellationToken))
        {
            lags[(group, topic)] = lags.GetValueOrDefault((group, topic)) + messages;
        }

        environment.Metrics.Groups.Lag = ToMeasurements(lags);
        environment.Metrics.Groups.Retrying = ToMeasurements(retrying);
    }

    /// <summary>Does not wake the loop of an unchanged partition.</summary>
    private async ValueTask<Result<(GroupId, long, long)[]>> CountAsync(PartitionLoop loop, OffsetRegistry offsets)
    {
        if (cache.TryGetValue(loop, out Counted? known) && known == Counted.At(loop, offsets, known.Groups))
        {
            return known.Groups;
        }

        return await loop.InspectAsync(state =>
        {
            Counted at = Counted.At(loop, offsets, []);
            (GroupId, long, long)[] groups =
            [
                .. offsets
                    .CursorsIn(loop.Partition, state, loop.StableEnd)
                    .Select(one => (one.Key, new GroupBacklog(state, one.Value).Count(at.Start, at.End), one.Value.FailureCounts.Failed)),
            ];
            cache.AddOrUpdate(loop, at with { Groups = groups });
            return groups;
        });
    }

    private sealed record Counted(
        LeaderEpoch Epoch,
        Offset Start,
        Offset End,
        Offset LogEnd,
        OffsetRegistry Offsets,
        (GroupId, long, long)[] Groups
    )
    {
        public static Counted At(PartitionLoop loop, OffsetRegistry offsets, (GroupId, long, long)[] groups) =>
            new(loop.LeadingEpoch, loop.LogStart, loop.KnowsEnd ? loop.StableEnd : loop.LogEnd, loop.LogEnd, offsets, groups);
    }
}
