using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Scheduling;

namespace GoQueue.Broker.Delivery.Settling;

/// <summary>
/// Reports the receipt of a durable lease as unknown or expired only after the end of the lease is committed. A successor that lacks the
/// record restores the lease, so the consumer must keep retrying until then.
/// </summary>
internal static class StaleReceipts
{
    private static readonly TimeSpan RequestWait = TimeSpan.FromSeconds(1);

    public static bool IsStale(SettleOutcome outcome) => outcome.Error.Code is ErrorCode.UnknownReceipt or ErrorCode.LeaseExpired;

    /// <summary>Returns the outcomes. A retriable error replaces each stale outcome that the log does not confirm.</summary>
    public static async ValueTask<OperationReply> ConfirmAsync(
        ILeaderPartition partition,
        GroupDelivery delivery,
        SettleOperation operation,
        IReadOnlyList<SettleOutcome> outcomes,
        TimeProvider time
    )
    {
        // An earlier request can have ended the lease in memory without having appended its record.
        HashSet<long> stale = [.. operation.Receipts.Where((_, i) => IsStale(outcomes[i])).Select(static receipt => receipt.Delivery)];
        Error unsure = await HaveEndedAsync(delivery.Settler.FindRequests(stale), time)
            ? await partition.ConfirmStateAsync(delivery.Leadership)
            : new Error(ErrorCode.OffsetNotAvailable, "another request is settling the message; retry");
        return unsure.Code == ErrorCode.None ? SettleReply.Of(outcomes)
            : outcomes.All(IsStale) ? OperationReply.Refused(unsure)
            : SettleReply.Of([.. outcomes.Select(outcome => IsStale(outcome) ? new SettleOutcome(unsure, UnixMillis.None) : outcome)]);
    }

    private static async Task<bool> HaveEndedAsync(Task[] requests, TimeProvider time)
    {
        try
        {
            await TaskWaiting.AllAsync(requests).WithinAsync(RequestWait, time, CancellationToken.None);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }
}
