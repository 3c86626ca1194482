using GoQueue.Broker.Delivery.Actions;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Settling;

/// <summary>
/// Settles receipts whose leases have ended, for requests with <see cref="SettleRequest.AcceptsLateReceipts"/> (ADR 0088). Thread-safe.
/// </summary>
/// <remarks>
/// <code>
/// the message is     unordered group                                        ordered group
/// settled            an acknowledgement succeeds; others get UnknownReceipt the same
/// leased again       acknowledges or prolongs that lease                    LeaseExpired
/// waiting to retry   leases it again under the old receipt, then settles    LeaseExpired
/// </code>
/// </remarks>
internal sealed class LateReceipts(DeliveryState state, LeaseSettler settler)
{
    private const int MaxRounds = 3;

    /// <summary>The duration of a lease that is about to be settled. It elapses only if the settlement fails.</summary>
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(5);

    private static readonly Error Busy = new(ErrorCode.OffsetNotAvailable, "another request is settling the message; retry");

    private readonly GroupLeases leases = state.Leases;

    /// <summary>The caller holds the gate.</summary>
    private JobMarks Marks => state.Marks ??= new JobMarks(state.Pending);

    /// <param name="operation">Each receipt covers one message.</param>
    public async ValueTask<IReadOnlyList<SettleOutcome>> SettleAsync(SettleOperation operation)
    {
        IReadOnlyList<SettleOutcome> current = await settler.SettleAsync(operation, null);
        if (!current.Any(StaleReceipts.IsStale))
        {
            return current;
        }

        using DeliveryUsage.Pin pin = state.Usage.Hold();
        SettleOutcome[] outcomes = [.. current];
        List<int> late =
        [
            .. Enumerable.Range(0, outcomes.Length).Where(i => StaleReceipts.IsStale(outcomes[i]) && operation.Receipts[i].Count == 1),
        ];
        for (int round = 0; round < MaxRounds && late.Count > 0; round++)
        {
            late = await SettleLateAsync(operation, late, outcomes);
        }

        late.ForEach(i => outcomes[i] = Failure(Busy));
        return outcomes;
    }

    private static SettleOutcome Failure(Error error) => new(error, UnixMillis.None);

    /// <summary>Returns the receipts whose messages changed hands meanwhile.</summary>
    private async Task<List<int>> SettleLateAsync(SettleOperation operation, List<int> late, SettleOutcome[] outcomes)
    {
        Offset[] messages = [.. late.Select(i => operation.Receipts[i].First).Distinct()];
        Dictionary<Offset, (long Delivery, TimeSpan ExpiresAt)> holders = [];
        PendingChange claim = new(ChangeKinds.Claimed, MessageRun.Of(messages));
        if (!await PendingChanges.AwaitAsync(() => TryClaim(claim, messages, holders), PendingChanges.MaxWait, state.Services.Time))
        {
            late.ForEach(i => outcomes[i] = Failure(Busy));
            return [];
        }

        List<(int Index, Receipt Receipt)> adopted = [];
        try
        {
            Result<GroupCursor> cursor = await ReadCommittedCursorAsync();
            lock (state.Gate)
            {
                foreach (int i in late)
                {
                    Receipt receipt = operation.Receipts[i];
                    Result<long?> delivery = cursor.IsOk ? Adopt(operation, receipt, cursor.Value, holders) : cursor.Error;
                    outcomes[i] = Failure(delivery.Error);
                    if (delivery is { IsOk: true, Value: { } id })
                    {
                        adopted.Add((i, receipt with { Delivery = id }));
                    }
                }
            }
        }
        finally
        {
            lock (state.Gate)
            {
                state.Pending.End(claim);
            }
        }

        IReadOnlyList<SettleOutcome> settled =
            adopted.Count == 0
                ? []
                : await settler.SettleAsync(operation with { Receipts = adopted.ConvertAll(static one => one.Receipt) }, null);
        for (int at = 0; at < adopted.Count; at++)
        {
            outcomes[adopted[at].Index] = settled[at];
        }

        return [.. adopted.Select(static one => one.Index).Where(i => StaleReceipts.IsStale(outcomes[i]))];
    }

    /// <summary>
    /// Waits until no request is settling the messages, and keeps polls from leasing them. The cursor then has the final state of those
    /// that have no holder.
    /// </summary>
    private Task? TryClaim(PendingChange claim, Offset[] messages, Dictionary<Offset, (long Delivery, TimeSpan ExpiresAt)> holders)
    {
        lock (state.Gate)
        {
            if (state.Pending.Overlaps(~ChangeKinds.None, claim.Runs) is { } busy)
            {
                return busy;
            }

            state.Marks = Marks;
            state.Pending.Begin(claim);
            foreach (Lease lease in leases.Within(messages.Min(), messages.Max().Next))
            {
                foreach (Offset message in messages.Where(one => lease.First <= one && one < lease.End))
                {
                    holders[message] = (lease.Delivery, lease.ExpiresAt);
                }
            }

            return null;
        }
    }

    private async Task<Result<GroupCursor>> ReadCommittedCursorAsync()
    {
        Result<GroupCursor> cursor = await state.Partition.InspectAsync(stored =>
            stored.Cursors.TryGet(state.Group, out GroupCursor? found) ? found : GroupCursor.At(Offset.Zero)
        );
        Error error = cursor.IsOk ? await state.Partition.ConfirmStateAsync(state.Leadership) : cursor.Error;
        return error.Code == ErrorCode.None ? cursor : error;
    }

    /// <summary>Returns the delivery that now leases the message, or null if nothing is left to do. The caller holds the gate.</summary>
    private Result<long?> Adopt(
        SettleOperation operation,
        Receipt receipt,
        GroupCursor cursor,
        Dictionary<Offset, (long Delivery, TimeSpan ExpiresAt)> holders
    )
    {
        Offset message = receipt.First;
        bool isAcknowledgement = operation.Settlement == Settlement.Acknowledge;
        if (message < state.Partition.LogStart || cursor.IsSettled(message))
        {
            return isAcknowledgement ? (long?)null : new Error(ErrorCode.UnknownReceipt, $"message {message} is already settled");
        }

        if (leases.IsOrdered)
        {
            return EndedDeliveries.Expired(message);
        }

        if (holders.TryGetValue(message, out (long Delivery, TimeSpan ExpiresAt) holder))
        {
            // A former holder must not make the message visible while the current one processes it.
            bool prolongs = operation.Settlement == Settlement.Extend && state.Now + operation.Delay >= holder.ExpiresAt;
            return isAcknowledgement || prolongs ? holder.Delivery : EndedDeliveries.Expired(message);
        }

        if (cursor.FailureOf(message) is not { Kind: FailureKind.Failed, Failures: < DeliveryAttempts.Rejection and int failures })
        {
            return EndedDeliveries.Expired(message);
        }

        // The same delivery continues, so its next expiry restores the same failure count.
        MessageRun run = new(message, 1, new DeliveryAttempts(failures - 1, failures - 1));
        leases.Add(receipt.Delivery, run, leases.ConsumerOf(receipt.Delivery), state.Now + SettlingTime).StartedAt = state.Now;
        Marks.Superseded.Add(message, state.Partition.LogStart);
        holders[message] = (receipt.Delivery, state.Now);
        return receipt.Delivery;
    }
}
