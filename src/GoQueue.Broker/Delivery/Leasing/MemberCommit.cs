using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Policies;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>
/// What the offset commit of an exclusive member settles (G10). The committed offset stops at the first message that waits for a
/// redelivery, its key, a dead letter or a transaction. After that message, the commit acknowledges the member's leases.
/// </summary>
/// <param name="Next">The offset to store.</param>
/// <param name="IsExact">False if the member may have processed messages that the commit leaves unsettled.</param>
internal sealed record MemberCommit(Offset Next, List<Receipt> Receipts, bool IsExact)
{
    /// <summary>Returns false if no message can be waiting, so that a commit settles everything below its offset.</summary>
    public static bool IsNeeded(DeliveryState state)
    {
        using Lock.Scope held = state.Gate.EnterScope();
        return state.Leases.IsOrdered || state.Transitions.HasReturns || state.Transitions.Pending.Of(ChangeKinds.Holding).Any();
    }

    /// <summary>Returns the deliveries that have been sent to the member of a commit.</summary>
    public static HashSet<long> FindSent(DeliveryState state, PositionOperation commit)
    {
        using Lock.Scope held = state.Gate.EnterScope();
        IEnumerable<Lease> leases = commit.Epoch == state.Leases.Epoch ? state.Leases.Within(Offset.Zero, commit.Next) : [];
        return [.. leases.Where(static one => one.StartedAt is not null).Select(static one => one.Delivery)];
    }

    /// <summary>The caller holds <see cref="DeliveryState.Owner"/>.</summary>
    /// <param name="sent">The deliveries that had been sent when the commit arrived.</param>
    /// <param name="undecided">The first message that a transaction under an earlier leader settles.</param>
    public static MemberCommit Of(
        DeliveryState state,
        PositionOperation commit,
        ProducerIdentity? transaction,
        HashSet<long> sent,
        Offset undecided
    )
    {
        using Lock.Scope held = state.Gate.EnterScope();
        Offset requested = commit.Next;
        GroupLeases leases = state.Leases;
        PendingChanges pending = state.Transitions.Pending;

        // A member may repeat an aborted offset commit without polling again, as in Kafka.
        bool isRepeated = requested <= state.Transitions.AbortedCommit;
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
            // An earlier leader may have held back messages that this leader has not read yet.
            leases.IsOrdered
            && leases.Next < state.Partition.EndOfMessages
                ? leases.Next
                : requested,
            .. isHeld[false].Select(static lease => lease.First),
            .. isUnprocessed[true].Select(static run => run.First),
            .. leases
                .Rejected()
                .Concat(pending.RangesOf(ChangeKinds.Holding & ~ChangeKinds.Acknowledging))
                .Select(static range => range.First),
        ];
        Offset next = limits.Min();

        // The leases of an older assignment are revoked only by the next poll.
        bool knowsLeases =
            commit.Epoch == leases.Epoch
            && !state.Transitions.HasRevoked
            && leases.Next >= requested
            && !isUnprocessed[false].Any(run => run.End > next);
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
