using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Policies;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Backlogs;

/// <summary>Finds the messages that have outlived the retention period of an SQS queue, although their segment still exists.</summary>
internal static class RetentionPeriod
{
    /// <summary>Returns the end of those messages, or zero if none is known at or after <paramref name="from"/>.</summary>
    public static async ValueTask<Offset> FindEndAsync(PartitionLoop partition, DeliveryPolicy policy, Offset from, UnixMillis now)
    {
        Offset end = partition.StableEnd;
        from = Offset.Max(from, partition.LogStart);
        if (
            from >= end
            || policy.RetentionEndAt(now) is not { } newest
            || await partition.TimeOfAsync(from, CancellationToken.None) > newest
        )
        {
            return Offset.Zero;
        }

        Result<Offset> live = await partition.Reader.OffsetForTimeAsync(new UnixMillis(newest.Value + 1));
        return !live.IsOk ? Offset.Zero
            : live.Value.IsNone ? end
            : Offset.Min(live.Value, end);
    }
}
