using GoQueue.Broker.Cursors;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Core;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Backlogs;

/// <summary>Reports a group's committed offset and backlog in a partition that this node leads, from replicated state only.</summary>
internal static class CursorQueries
{
    private static readonly TimeSpan CommitWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CountWait = TimeSpan.FromMilliseconds(250);

    public static async ValueTask<OperationReply> DescribeAsync(
        GroupView partition,
        GroupId group,
        GroupDelivery delivery,
        CancellationToken cancellationToken
    )
    {
        Offset end = partition.StableEnd; // RC5
        Offset start = partition.LogStart;
        (Offset notALetter, Error rejection) = delivery.Ender.Rejection;

        Result<(GroupPosition Position, Offset End, bool IsDone, bool IsUndecided)> seen = await partition.InspectAsync(state =>
            (
                GroupPosition.Of(state, group, start, end),
                state.Cursors.EndOfMessages(end),
                notALetter < start || !state.Cursors.TryGet(group, out GroupCursor? cursor) || cursor.IsSettled(notALetter),
                state.Transactions.Of(group).Any()
            )
        );
        if (!seen.TryGet(out (GroupPosition Position, Offset End, bool IsDone, bool IsUndecided) found, out Error failed))
        {
            return OperationReply.Refused(failed);
        }

        GroupPosition position = found.Position;

        // Partition state includes uncommitted records. Wait for replication so that a reported offset cannot regress.
        Offset folded = partition.LogEnd;
        await partition.WaitUntilCommittedAsync(folded, CommitWait, cancellationToken);
        if (partition.HighWatermark < folded)
        {
            return OperationReply.Refused(
                ErrorCode.OffsetNotAvailable,
                $"the latest group offsets in partition {partition.Partition.Partition} are not replicated yet"
            );
        }

        UnixMillis oldest =
            position.Lag > 0 ? await partition.TimeOfAsync(Offset.Max(position.Start, start), cancellationToken) : UnixMillis.None;
        return new PositionReply(position.Start, start, Offset.Max(position.Start, found.End), position.Lag, oldest, delivery.InFlight)
        {
            DeadLetterError = found.IsDone ? string.Empty : rejection.ToString(),
            IsUndecided = found.IsUndecided,
        }.ToReply();
    }

    /// <summary>
    /// Describes a group with no offset here, counting all messages as lag. The caller adjusts for groups that start at the latest offset.
    /// </summary>
    public static async ValueTask<OperationReply> DescribeUnreadAsync(PartitionLoop partition, CancellationToken cancellationToken)
    {
        Offset start = partition.LogStart;
        Offset end = partition.StableEnd;
        Result<(long Messages, Offset End)> counted = await partition.InspectAsync(state =>
            (GroupBacklog.OfAll(state).Count(start, end), state.Cursors.EndOfMessages(end))
        );
        if (!counted.TryGet(out (long Messages, Offset End) found, out Error failed))
        {
            return OperationReply.Refused(failed);
        }

        UnixMillis oldest = found.Messages > 0 ? await partition.TimeOfAsync(start, cancellationToken) : UnixMillis.None;
        return new PositionReply(Offset.None, start, Offset.Max(start, found.End), found.Messages, oldest, 0).ToReply();
    }

    /// <summary>
    /// Counts unsettled messages from committed state only. A reported settlement that is later lost would let the group advance too early.
    /// </summary>
    public static async ValueTask<OperationReply> CountAsync(
        PartitionLoop partition,
        UnsettledQuery query,
        CancellationToken cancellationToken
    )
    {
        LeaderEpoch leadership = partition.LeadingEpoch;
        Offset start = partition.LogStart;
        Result<long> counted = await partition.InspectAsync(state =>
            state.Cursors.TryGet(query.Group, out GroupCursor? cursor)
                ? new GroupBacklog(state, cursor).CountAtLeastOne(start, query.Before)
                : GroupBacklog.OfAll(state).Count(start, query.Before)
        );
        if (!counted.TryGet(out long messages, out Error failed))
        {
            return OperationReply.Refused(failed);
        }

        Offset folded = partition.LogEnd;
        if (messages == 0)
        {
            await partition.WaitUntilCommittedAsync(folded, CountWait, cancellationToken);
        }

        return messages == 0 && (partition.HighWatermark < folded || !await partition.ProveLeadershipAsync(leadership))
            ? OperationReply.Refused(
                ErrorCode.OffsetNotAvailable,
                $"the latest group offsets in partition {partition.Partition} are not replicated yet"
            )
            : UnsettledQuery.Reply(messages);
    }
}
