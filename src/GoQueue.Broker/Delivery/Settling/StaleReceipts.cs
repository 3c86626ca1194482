using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;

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
        DeliveryState state,
        SettleOperation operation,
        IReadOnlyList<SettleOutcome> outcomes
    )
    {
        // An earlier request can have ended the lease in memory without having appended its record.
        HashSet<long> stale = [.. operation.Receipts.Where((_, i) => IsStale(outcomes[i])).Select(static receipt => receipt.Delivery)];
        Task stored = state.Transitions.WhenStored(one => one.Request?.Receipts.Any(receipt => stale.Contains(receipt.Delivery)) is true);
        Error unsure = await state.CompletesAsync(stored, RequestWait)
            ? await state.Partition.ConfirmStateAsync(state.Leadership)
            : new Error(ErrorCode.OffsetNotAvailable, "another request is settling the message; retry");
        return unsure.Code == ErrorCode.None ? SettleReply.Of(outcomes)
            : outcomes.All(IsStale) ? OperationReply.Refused(unsure)
            : SettleReply.Of([.. outcomes.Select(outcome => IsStale(outcome) ? new SettleOutcome(unsure, UnixMillis.None) : outcome)]);
    }
}
