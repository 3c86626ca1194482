using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Positions;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Backlogs;

/// <summary>
/// Lets retention proceed without consumers. Where a group's backlog holds retention back, it settles the messages that the group would
/// never receive, and dead-letters the failed messages that retention is about to delete. Elsewhere it leaves the backlog alone, so that a
/// corrected filter still finds it. It also sweeps the backlog that an added partition waits for in its parent.
/// </summary>
internal sealed class BacklogSweeper(
    BrokerEnvironment environment,
    PartitionTable partitions,
    IMetadataLog metadata,
    DeliveryTable deliveries
)
{
    private const int MaxRequestsPerPass = 64;
    private const int MaxRetired = 10_000;
    private const int MaxBytes = 4 << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<TopicPartition, Task> running = [];
    private readonly Dictionary<TopicPartition, Offset> splitEnds = []; // the highest split offset of each parent partition
    private long splitsVersion = -1;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using PeriodicTimer timer = new(Interval, environment.LoopTimers);
        try
        {
            while (await timer.WaitForNextTickAsync(cancellationToken))
            {
                foreach ((TopicPartition partition, Task finished) in running.Where(static one => one.Value.IsCompleted).ToArray())
                {
                    running.Remove(partition);
                    await finished;
                }

                FindSplits(metadata.Image);

                // Each partition has its own task, so that a blocked one delays no other.
                foreach (PartitionLoop loop in partitions.InOrder().Where(loop => IsHeld(loop) && !running.ContainsKey(loop.Partition)))
                {
                    running.Add(loop.Partition, SweepAsync(loop, splitEnds.GetValueOrDefault(loop.Partition)));
                }
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Shutting down.
        }
    }

    /// <summary>Starts at half the size limit, so that no publish is rejected first.</summary>
    private static bool IsFilling(PartitionLoop loop) =>
        loop.Retention.WaitsForGroups
        || (loop.Topic is { KeepUnsettled: true, RetentionBytes: >= 0 } topic && loop.SizeBytes >= topic.RetentionBytes / 2);

    private static bool WaitsForParents(GroupImage group) =>
        group.Type == GroupType.Exclusive || group.Order == GroupOrder.Key || group.Settings?.HasKeyLimits() == true;

    private bool IsHeld(PartitionLoop loop) =>
        (loop.Retention.RetriesBelow > Offset.Zero || IsFilling(loop) || splitEnds.GetValueOrDefault(loop.Partition) > loop.LogStart)
        && loop.LeadingEpoch != LeaderEpoch.None;

    private void FindSplits(MetadataImage image)
    {
        if (image.Version == splitsVersion)
        {
            return;
        }

        splitsVersion = image.Version;
        splitEnds.Clear();
        foreach (TopicImage topic in image.Topics)
        {
            foreach (PartitionOrigin origin in topic.Partitions.Select(static partition => partition.Origin).OfType<PartitionOrigin>())
            {
                TopicPartition parent = new(topic.Id, origin.Parent);
                splitEnds[parent] = Offset.Max(origin.End, splitEnds.GetValueOrDefault(parent));
            }
        }
    }

    private async Task SweepAsync(PartitionLoop loop, Offset splitEnd)
    {
        Result<List<LeaseRequest>> found = await loop.InspectAsync(state => FindRequests(loop, state, splitEnd));
        foreach (LeaseRequest request in found.IsOk ? found.Value : [])
        {
            for (int requests = 0; requests < MaxRequestsPerPass; requests++)
            {
                using OperationReply reply = await deliveries.LeaseAsync(loop, request);
                if (LeaseReply.Read(reply.Body.Span) is not { Obstacle: LeaseObstacle.Dropped })
                {
                    break;
                }
            }
        }
    }

    private List<LeaseRequest> FindRequests(PartitionLoop loop, PartitionState state, Offset splitEnd)
    {
        List<LeaseRequest> requests = [];
        MetadataImage image = metadata.Image;
        if (!image.TryGetTopic(loop.Partition.Topic, out TopicImage? topic))
        {
            return requests;
        }

        Offset end = loop.StableEnd;
        Offset retriesBelow = loop.Retention.RetriesBelow;
        foreach ((GroupImage? group, GroupCursor cursor, _) in loop.Retention.FindReaders())
        {
            // A Kafka consumer receives every message.
            if (group is not { Protocol: null } || image.Offsets.Contains(group.Id))
            {
                continue;
            }

            GroupBacklog backlog = new(state, cursor);
            bool retires = backlog.FirstRetry(loop.LogStart, retriesBelow) < retriesBelow && LeaderRetention.ProtectsRetries(group, topic);
            Offset sweptBelow =
                IsFilling(loop) ? end
                : WaitsForParents(group) ? Offset.Min(splitEnd, end)
                : Offset.Zero;
            if (retires || (sweptBelow > loop.LogStart && backlog.First(loop.LogStart, sweptBelow) < sweptBelow))
            {
                TimeSpan? visibility = group.Type == GroupType.Exclusive ? LeaseRequest.Forever : null;
                requests.Add(
                    new LeaseRequest(
                        group.Id,
                        cursor.Epoch,
                        GroupStart.Earliest,
                        retires ? MaxRetired : 1,
                        MaxBytes,
                        int.MaxValue,
                        visibility,
                        string.Empty
                    )
                    {
                        Order = group.Order,
                        IsSweep = true,
                        RetriesBelow = retires ? retriesBelow : Offset.Zero,
                    }
                );
            }
        }

        return requests;
    }
}
