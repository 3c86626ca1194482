using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Policies;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Settling;

/// <summary>
/// What the offset commit of an exclusive member settles (G10). The committed offset stops at the first message that waits for a
/// redelivery, its key, a dead letter or a transaction. After that message, the commit acknowledges the member's leases.
/// </summary>
/// <param name="Next">The offset to store.</param>
/// <param name="IsExact">False if the member may have processed messages that the commit leaves unsettled.</param>
internal sealed record MemberCommit(Offset Next, List<Receipt> Receipts, bool IsExact)
{
    /// <summary>The caller holds the gate, and no poll is running.</summary>
    /// <param name="sent">The deliveries that had been sent when the commit arrived.</param>
    /// <param name="undecided">The first message that a transaction under an earlier leader settles.</param>
    public static MemberCommit Of(
        DeliveryState state,
        Offset requested,
        ProducerIdentity? transaction,
        HashSet<long> sent,
        Offset undecided
    )
    {
        GroupLeases leases = state.Leases;
        PendingChanges pending = state.Transitions.Pending;

        // A member may repeat an aborted offset commit without polling again, as in Kafka.
        bool isRepeated = requested <= leases.AbortedCommit;
        bool IsUnprocessed(DeliveryAttempts history) => leases.IsOrdered || history.IsDeferred || (history.Returns > 0 && !isRepeated);

        Offset ofOthers = pending
            .Of(ChangeKinds.InTransaction)
            .Where(one => one.Transactions[0] != transaction)
            .Max(static one => one.Position?.Next)
            ?? Offset.Zero;
        ILookup<bool, Lease> isHeld = leases
            .Within(ofOthers, requested)
            .ToLookup(one => sent.Contains(one.Delivery) || !IsUnprocessed(one.History));
        ILookup<bool, MessageRun> isUnprocessed = leases
            .Waiting()
            .Where(run => run.First < requested)
            .ToLookup(run => IsUnprocessed(run.History));
        Offset[] limits =
        [
            requested,
            ofOthers > Offset.Zero ? Offset.Zero : undecided,
            leases.IsOrdered && leases.Next < state.Partition.EndOfMessages ? leases.Next : requested, // an earlier leader may have held these back
            .. isHeld[false].Select(static lease => lease.First),
            .. isUnprocessed[true].Select(static run => run.First),
            .. leases
                .Rejected()
                .Concat(pending.RangesOf(ChangeKinds.Holding & ~ChangeKinds.Acknowledging))
                .Select(static range => range.First),
        ];
        Offset next = limits.Min();
        bool knowsLeases = !leases.AreRevoked && leases.Next >= requested && !isUnprocessed[false].Any(run => run.End > next);
        List<Receipt> receipts =
        [
            .. from lease in isHeld[true]
            let first = Offset.Max(lease.First, Offset.Max(next, ofOthers))
            let count = (int)(Offset.Min(lease.End, requested) - first)
            where count > 0
            select new Receipt(state.Partition.Partition, first, count, lease.Delivery),
        ];
        return new MemberCommit(next, receipts, next == requested || knowsLeases);
    }
}
