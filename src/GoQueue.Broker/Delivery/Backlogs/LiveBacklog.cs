using GoQueue.Broker.Cursors;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Backlogs;

/// <summary>A group's backlog in a partition that this node leads, and the parts of it that the group will never receive.</summary>
/// <param name="Range">From the first unsettled message to the end of the readable log.</param>
/// <param name="Unsettled">The unsettled messages in the range.</param>
/// <param name="Scan">Null unless only the log shows which messages the group receives.</param>
internal sealed record LiveBacklog(GroupCursor Cursor, OffsetRange Range, long Unsettled, BacklogScan? Scan)
{
    /// <summary>In a longer backlog, the offsets of removed duplicates and of remote redrives count as messages.</summary>
    private const int MaxOffsetsWithGaps = 10_000;

    /// <summary>Sorted by offset.</summary>
    public OffsetRange[] Expired { get; private init; } = [];

    public long ExpiredCount { get; private init; }

    public static async ValueTask<Result<LiveBacklog>> FindAsync(
        PartitionLoop partition,
        GroupId group,
        Offset from,
        DeliveryTable deliveries,
        MetadataImage image,
        UnixMillis now
    )
    {
        Offset end = partition.StableEnd;
        Result<LiveBacklog> found = await partition.InspectAsync(state =>
        {
            GroupCursor cursor = image.Offsets.CursorOf(group, partition.Partition, state);
            GroupBacklog backlog = new(state, cursor);
            OffsetRange range = new(backlog.First(Offset.Max(from, partition.LogStart), end), end);
            bool hasHidden = range.Count > 0 && MayHaveHidden(partition, state, group, range, image);
            return new LiveBacklog(
                cursor,
                range,
                range.Count > 0 ? backlog.Count(range.First, end) : 0,
                deliveries.ScanOf(partition, group, hasHidden)
            );
        });
        if (found is not { IsOk: true, Value: { Range.Count: > 0 } live })
        {
            partition.Memory.Queries.Remove<ExpiryIndex>(group);
            return found;
        }

        // Expired messages that the dead-letter topic rejects stay unsettled and hold retention back, so they are lag.
        Offset first = live.Range.First;
        Offset rejected = partition.Topic.DeadLetterExpired ? deliveries.RejectedDeadLetterOf(partition.Partition, group) : Offset.None;
        bool keepsExpired = rejected >= first && !live.Cursor.IsSettled(rejected);

        // A Kafka consumer has committed the offset.
        bool receivesExpired = image.Offsets.Find(group, partition.Partition) is not null && live.Scan?.Filter is null;
        DeliveryPolicy policy = new(image, group, partition.Partition.Topic, partition.Topic);
        OffsetRange old = new(first, Offset.Max(first, await RetentionPeriod.FindEndAsync(partition, policy, first, now)));
        Result<long> outlived =
            old.Count > 0 ? await partition.InspectAsync(state => new GroupBacklog(state, live.Cursor).Count(first, old.End)) : 0L;
        OffsetRange[] expired =
            receivesExpired || keepsExpired
                ? []
                : await partition
                    .Memory.Queries.Get(group, partition.LeadingEpoch, static share => new ExpiryIndex(share))
                    .FindExpiredAsync(partition, old.End, now);
        return live with
        {
            Expired = old.Count > 0 ? [old, .. expired] : expired,
            ExpiredCount = expired.Sum(live.Cursor.CountUnsettledOffsets) + (outlived.IsOk ? outlived.Value : 0),
        };
    }

    /// <summary>Returns whether the backlog can contain removed duplicates or redrives for other groups.</summary>
    private static bool MayHaveHidden(PartitionLoop partition, PartitionState state, GroupId group, OffsetRange range, MetadataImage image)
    {
        bool hasGaps = range.First < state.Jobs.EndOfGaps && range.Count <= MaxOffsetsWithGaps;
        bool hasRedrives =
            range.First < Offset.Min(state.Transactions.EndOfCommitted, partition.Memory.Appends.EndOfTargeted)
            && state.Cursors.All.Any(other => other.Key != group && HasDeadLetterTopic(other.Key));

        // A Kafka consumer commits past such redrives only with its next message, so a short backlog is worth one download.
        return partition.Tiered.IsRemote(range.First)
            ? hasRedrives && image.Offsets.Contains(group) && range.Count <= MaxOffsetsWithGaps
            : hasGaps || hasRedrives;

        bool HasDeadLetterTopic(GroupId id) =>
            image.TryGetGroup(id, out GroupImage? other)
            && image.TryGetTopic(DeliveryPolicy.DeadLetterTopicOf(image, image.NameOf(partition.Partition.Topic), other.Name), out _);
    }
}
