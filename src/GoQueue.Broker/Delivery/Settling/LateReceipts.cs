using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Broker.PartitionLoops;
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
/// leased again       acts on that lease, as at AWS                          LeaseExpired
/// waiting to retry   leases it again under the old receipt, then settles    LeaseExpired
/// </code>
/// </remarks>
internal sealed class LateReceipts(DeliveryState state, LeaseSettler settler)
{
    private const int MaxRounds = 3;

    private static readonly Error Busy = new(ErrorCode.OffsetNotAvailable, "another request is settling the message; retry");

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
        PendingChange claim = new(ChangeKinds.Claimed, MessageRun.Of(late.Select(i => operation.Receipts[i].First).Distinct()));
        Dictionary<Offset, Lease> holders = [];
        if (!await state.AwaitAsync(() => state.Transitions.TryClaim(claim, holders)))
        {
            late.ForEach(i => outcomes[i] = Failure(Busy));
            return [];
        }

        List<(int Index, Receipt Receipt)> adopted = [];
        try
        {
            Result<GroupCursor> cursor = await ReadCommittedCursorAsync();
            foreach (int i in late)
            {
                Receipt receipt = operation.Receipts[i];
                Result<long?> delivery = cursor.IsOk
                    ? state.Transitions.AdoptLate(operation, receipt, cursor.Value, holders, state.Now)
                    : cursor.Error;
                outcomes[i] = Failure(delivery.Error);
                if (delivery is { IsOk: true, Value: { } id })
                {
                    adopted.Add((i, receipt with { Delivery = id }));
                }
            }
        }
        finally
        {
            state.Transitions.End(claim);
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

    private async Task<Result<GroupCursor>> ReadCommittedCursorAsync()
    {
        Result<GroupCursor> cursor = await state.Partition.InspectAsync(stored =>
            stored.Cursors.TryGet(state.Group, out GroupCursor? found) ? found : GroupCursor.At(Offset.Zero)
        );
        Error error = cursor.IsOk ? await state.Partition.ConfirmStateAsync(state.Leadership) : cursor.Error;
        return error.Code == ErrorCode.None ? cursor : error;
    }
}
