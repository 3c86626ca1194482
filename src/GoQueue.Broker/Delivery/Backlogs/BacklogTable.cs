using GoQueue.Broker.Cursors;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Policies;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Backlogs;

/// <summary>Counts the expired, filtered and lost messages of groups in the partitions that this node leads.</summary>
internal sealed class BacklogTable(IMetadataLog metadata, DeliveryTable deliveries, TimeProvider time)
{
    private const int MaxConcurrentQueries = 64;

    /// <summary>Removes the expired messages from the lag of a group's partitions, and adds the counts of lost messages.</summary>
    public static async ValueTask<IReadOnlyList<GroupPartition>> CompleteAsync(
        IPartitionRoutes routes,
        GroupId group,
        IReadOnlyList<GroupPartition> positions,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        GroupPartition[] completed = [.. positions];
        foreach (
            int[] some in Enumerable
                .Range(0, completed.Length)
                .Where(i => positions[i].Error.Code == ErrorCode.None)
                .Chunk(MaxConcurrentQueries)
        )
        {
            await TaskWaiting.AllAsync(
                some.Select(async i =>
                {
                    GroupPartition position = positions[i];
                    Offset from = position.Committed.IsNone ? position.Start : position.Committed;
                    Backlog backlog = await Backlog.QueryAsync(routes, position.Partition, group, from, cancellationToken);
                    long expired = Math.Clamp(position.Lag - position.InFlight, 0, backlog.Expired);
                    long age = backlog.OldestAt.IsNone ? 0 : Math.Max(0, UnixMillis.From(time).Value - backlog.OldestAt.Value);
                    completed[i] = position with
                    {
                        Lag = backlog.Matching is { } matching ? Math.Max(matching, position.InFlight) : position.Lag - expired,
                        IsLagEstimate = backlog.IsEstimate,
                        Limit = backlog.Limit,
                        LagMillis = expired > 0 || backlog.Matching is not null ? age : position.LagMillis,
                        Expired = expired,
                        Lost = backlog.Lost,
                    };
                })
            );
        }

        return completed;
    }

    public void AddOperations(OperationTable operations) =>
        operations.AddCounting(OperationKind.DescribeBacklog, call =>
            UnsettledQuery.Read(call.Body) is { } query ? DescribeAsync(call.Partition, query.Group, query.Before) : call.RejectAsync()
        );

    private async ValueTask<OperationReply> DescribeAsync(PartitionLoop partition, GroupId group, Offset from)
    {
        if (partition.LeadingEpoch == LeaderEpoch.None)
        {
            return OperationReply.Refused(ErrorCode.NotLeader, $"this node is not the leader of partition {partition.Partition}");
        }

        Result<LiveBacklog> found = await LiveBacklog.FindAsync(partition, group, from, deliveries, metadata.Image, UnixMillis.From(time));
        if (!found.TryGet(out LiveBacklog? live, out Error error))
        {
            return OperationReply.Refused(error);
        }

        Backlog backlog = new(live.ExpiredCount, live.Cursor.Lost, UnixMillis.None)
        {
            Limit = live.Range.Count > 0 ? await deliveries.LimitOfAsync(partition.Partition, group) : DeliveryLimit.None,
        };
        return live.Scan is { } scan ? await DescribeMatchesAsync(partition, scan, live.Cursor, live.Range, live.Expired, backlog)
            : live.Expired.Length == 0 ? backlog.ToReply()
            : (backlog with { OldestAt = await OldestLiveAsync(partition, live.Cursor, live.Range, live.Expired) }).ToReply();
    }

    private static async ValueTask<OperationReply> DescribeMatchesAsync(
        PartitionLoop partition,
        BacklogScan scan,
        GroupCursor position,
        OffsetRange range,
        OffsetRange[] expired,
        Backlog backlog
    )
    {
        (long[] matching, Offset first, Offset scanned) = await scan.CountAsync(position, range, expired);
        Result<long> beyond =
            scanned < range.End ? await partition.InspectAsync(state => new GroupBacklog(state, position).Count(scanned, range.End)) : 0L;
        if (!beyond.TryGet(out long unscanned, out Error error))
        {
            return OperationReply.Refused(error);
        }

        UnixMillis oldest = first.IsNone ? UnixMillis.None : await partition.TimeOfAsync(first, CancellationToken.None);
        return (backlog with { Matching = matching.Sum() + unscanned, IsEstimate = unscanned > 0, OldestAt = oldest }).ToReply();
    }

    private static async ValueTask<UnixMillis> OldestLiveAsync(
        PartitionLoop partition,
        GroupCursor position,
        OffsetRange range,
        OffsetRange[] expired
    )
    {
        (Offset first, Offset end) = range;

        Result<Offset> firstLive = await partition.InspectAsync(state =>
            expired.Aggregate(first, (next, run) =>
                run.First <= next && next < run.End ? new GroupBacklog(state, position).First(run.End, end) : next
            )
        );
        return firstLive.IsOk ? await partition.TimeOfAsync(firstLive.Value, CancellationToken.None) : UnixMillis.None;
    }
}
