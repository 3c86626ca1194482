using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery;

/// <summary>Reports the group's state for individual messages, for inspection tools.</summary>
internal sealed partial class GroupDelivery
{
    /// <summary>Maximum ranges of each kind per response.</summary>
    private const int MaxRanges = 1000;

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

    private InFlightMessages[] InFlightWithin(Offset from, Offset upTo)
    {
        lock (gate)
        {
            TimeSpan now = Now;
            return
            [
                .. leases
                    .Within(from, upTo)
                    .Take(MaxRanges)
                    .Select(lease => new InFlightMessages(
                        new OffsetRange(lease.First, lease.End),
                        lease.History.Deliveries,
                        lease.Consumer,
                        lease.ExpiresAt == TimeSpan.MaxValue ? -1 : (long)Math.Max(0, (lease.ExpiresAt - now).TotalMilliseconds),
                        lease.Delivery
                    )),
            ];
        }
    }
}
