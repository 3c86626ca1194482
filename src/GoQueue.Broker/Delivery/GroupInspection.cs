using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery;

/// <summary>Read-only queries about a group's messages in a partition that this node leads.</summary>
internal static class GroupInspection
{
    private const int MaxReads = 16;

    /// <summary>Maximum ranges of each kind per response.</summary>
    public const int MaxRanges = 1000;

    private static readonly IReadOnlyList<InFlightMessages> Nothing = [];

    /// <param name="delivery">Null if the group has no active delivery here.</param>
    public static async ValueTask<OperationReply> DescribeAsync(
        ILeaderPartition partition,
        GroupMessagesQuery query,
        GroupDelivery? delivery
    )
    {
        Result<GroupMessages> seen = await partition.InspectAsync(state =>
            state.Cursors.TryGet(query.Group, out GroupCursor? cursor)
                ? Of(cursor, query)
                : new GroupMessages(Offset.None, query.UpTo, [], [], [])
        );
        return seen.TryGet(out GroupMessages? messages, out Error failed)
            ? GroupMessagesQuery.Reply(messages with { InWork = delivery?.InFlightWithin(query.From, messages.Known) ?? Nothing })
            : OperationReply.Refused(failed);
    }

    private static GroupMessages Of(GroupCursor cursor, GroupMessagesQuery query)
    {
        OffsetRange[] settled = [.. cursor.Settled.Where(range => range.End > query.From && range.First < query.UpTo).Take(MaxRanges)];
        FailedMessages[] failed = [.. cursor.Failures.Where(run => run.End > query.From && run.First < query.UpTo).Take(MaxRanges)];
        Offset known = Offset.Min(
            settled.Length == MaxRanges ? settled[^1].End : query.UpTo,
            failed.Length == MaxRanges ? failed[^1].End : query.UpTo
        );
        return new GroupMessages(
            cursor.Start,
            known,
            settled,
            Nothing,
            [.. failed.Select(static run => new MessagesToRetry(new OffsetRange(run.First, run.End), run.Failures, run.RetryAt))]
        );
    }

    /// <summary>Returns the timestamp of the first message at or after the offset, or None.</summary>
    public static async ValueTask<UnixMillis> TimeOfAsync(ILeaderPartition partition, Offset offset, CancellationToken cancellationToken)
    {
        for (int reads = 0; reads < MaxReads; reads++)
        {
            using FetchResult read = await partition.FetchAsync(
                new FetchRequest(partition.Partition, offset, 1, TimeSpan.Zero),
                cancellationToken
            );
            if (!read.IsOk || read.Slices.Count == 0)
            {
                return UnixMillis.None;
            }

            RecordBatchHeader header = new(read.Slices[0].Span);
            if (!header.IsControl && header.RecordCount > 0)
            {
                return header.BaseTimestamp;
            }

            offset = read.NextOffset;
        }

        return UnixMillis.None;
    }
}
