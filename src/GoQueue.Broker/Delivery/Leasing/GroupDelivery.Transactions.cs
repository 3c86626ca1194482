using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Delivery.Settling;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>
/// Transactional settlement. Messages are withheld until the transaction ends. The outcome is then read from the partition state, however
/// and whenever the transaction ended.
/// </summary>
internal sealed partial class GroupDelivery
{
    private readonly List<Undecided> undecided = []; // guarded by gate
    private volatile bool mayDeadLetter; // set on the first lease request, which makes this the only active delivery

    /// <summary>
    /// The group's transactions that were open when this delivery was loaded. Nothing is leased until they end; the state is then reloaded.
    /// </summary>
    public required IReadOnlyList<ProducerIdentity> Before { get; init; }

    /// <summary>Returns whether any transaction in <c>Before</c> is still open.</summary>
    public async ValueTask<bool> MustAwaitOthersAsync()
    {
        Result<bool> isOpen = await partition.InspectAsync(state =>
            Before.Any(transaction => state.Transactions.IsOpen(transaction.Id, transaction.Epoch))
        );
        return !isOpen.IsOk || isOpen.Value;
    }

    /// <summary>
    /// Dead-letters messages rejected in a committed transaction. They are never redelivered, even by the next leader, because the
    /// rejection was confirmed to the consumer. Never throws; failures are retried.
    /// </summary>
    private void DeadLetterRejected()
    {
        List<MessageRun> due = [];
        lock (gate)
        {
            while (mayDeadLetter && leases.TryTakeRejected(Now, out MessageRun run))
            {
                due.Add(run);
            }
        }

        due.ForEach(run => _ = EndAsync(run, services.NameOf(group), "rejected", Settlement.Reject).AsTask());
    }

    /// <summary>Applies the outcomes of transactions that have ended according to the partition state.</summary>
    public async Task DecideAsync()
    {
        Undecided[] known;
        lock (gate)
        {
            known = [.. undecided.Where(static one => one.IsStored)];
        }

        if (known.Length == 0)
        {
            return;
        }

        Result<(bool[] IsOpen, GroupCursor? Cursor)> seen = await partition.InspectAsync(state =>
            (
                known.Select(one => state.Transactions.IsOpen(one.Transaction.Id, one.Transaction.Epoch)).ToArray(),
                state.Cursors.TryGet(group, out GroupCursor? cursor) ? cursor : null
            )
        );
        if (!seen.IsOk)
        {
            return; // the next leader resolves them from its own state
        }

        List<(MessageRun Run, string Reason, bool IsAsked)> over = [];
        lock (gate)
        {
            for (int i = 0; i < known.Length; i++)
            {
                if (!seen.Value.IsOpen[i] && undecided.Remove(known[i]))
                {
                    Decide(known[i], seen.Value.Cursor, over);
                }
            }

            Wake();
        }

        foreach ((MessageRun run, string reason, bool isAsked) in over)
        {
            // not awaited; never throws
            _ = EndAsync(run, services.NameOf(group), reason, isAsked ? Settlement.Reject : Settlement.Return).AsTask();
        }
    }

    /// <summary>
    /// Appends a settlement that takes effect on commit. If the append is rejected, the messages are redelivered and are not part of the
    /// transaction.
    /// </summary>
    private async ValueTask<Error> EnlistAsync(
        ProducerIdentity transaction,
        List<MessageRun> runs,
        SharedBuffer records,
        PositionOperation? position = null,
        string? reason = null,
        TimeSpan rest = default,
        Action? deadLettered = null
    )
    {
        Undecided one = new(transaction, runs, position, reason, rest) { DeadLettered = deadLettered };
        lock (gate)
        {
            undecided.Add(one); // before the append, because the transaction may end immediately
        }

        PublishReceipt stored = await partition.AppendStateAsync(
            TransactionRecords.Enlisted(transaction.Id, transaction.Epoch, records),
            leadership
        );
        bool isRefused = !stored.IsOk && !ErrorCodes.IsOutcomeUnknown(stored.Error.Code);
        lock (gate)
        {
            one.IsStored = true;
            isRefused = isRefused && undecided.Remove(one);
        }

        if (isRefused)
        {
            GiveBack(runs, Now + rest);
        }

        return stored.Error;
    }

    private async ValueTask EnlistAsync(
        ProducerIdentity transaction,
        SettleOperation operation,
        List<SettlingMessages> taken,
        SettleOutcome[] outcomes
    )
    {
        List<MessageRun> runs = taken.ConvertAll(static one => one.Run);
        if (operation.Settlement == Settlement.Acknowledge)
        {
            RecordResult(
                outcomes,
                taken,
                await EnlistAsync(
                    transaction,
                    runs,
                    CursorRecords.Settled(group, [.. runs.Select(static run => new OffsetRange(run.First, run.End))], Wall)
                )
            );
            return;
        }

        int more = operation.Settlement == Settlement.Reject ? DeliveryAttempts.Rejection : 0;
        TimeSpan rest =
            operation.Settlement == Settlement.Reject
                ? TimeSpan.Zero
                : operation.Delay ?? services.BackoffOf(partition.Topic, group, runs[0].History.Failures + 1, runs[0].First);
        List<FailedMessages> failed = runs.ConvertAll(run => new FailedMessages(
            run.First,
            run.End,
            run.History.Failures + 1 + more,
            UnixMillis.None
        ));
        RecordResult(
            outcomes,
            taken,
            await EnlistAsync(
                transaction,
                runs,
                CursorRecords.Failed(group, failed, new UnixMillis(Wall.Value + (long)rest.TotalMilliseconds), Wall),
                reason: operation.Reason
            )
        );
    }

    /// <summary>
    /// Returns whether a previous owner's transactional commit is pending; the new owner must resume from its outcome (docs/rules.md T8).
    /// The caller holds <c>gate</c>.
    /// </summary>
    private bool MustAwaitDecision() => undecided.Exists(one => one.Position is { } position && position.Epoch != leases.Epoch);

    /// <summary>Applies a finished transaction's outcome. The caller holds <c>gate</c>.</summary>
    private void Decide(Undecided one, GroupCursor? cursor, List<(MessageRun Run, string Reason, bool IsAsked)> over)
    {
        if (one.Position is { } position && cursor is not null)
        {
            if (cursor.Start >= position.Next)
            {
                tracer.Acked(leases.SettleBelow(cursor.Start));
            }
            else
            {
                foreach (MessageRun run in leases.Reassign(leases.Epoch))
                {
                    leases.GiveBack(run); // aborted: redeliver what it consumed
                }
            }
        }

        foreach (MessageRun run in one.Runs)
        {
            if (cursor is null || cursor.IsSettled(run.First))
            {
                leases.End(run.First, run.End);
                if (one.DeadLettered is { } deadLettered)
                {
                    deadLettered();
                }
                else
                {
                    tracer.Add(TraceStep.Acked, run, isInTransaction: true);
                }
            }
            else if (cursor.FailureOf(run.First) is { } failure && failure.Failures > run.History.Failures)
            {
                bool isRejected = failure.Failures >= DeliveryAttempts.Rejection;
                MessageRun failed = run with
                {
                    History = isRejected ? run.History with { Failures = failure.Failures } : run.History.Failed(),
                };
                tracer.Failed(isRejected ? TraceStep.Rejected : TraceStep.Nacked, run, one.Reason);
                if (isRejected || failed.History.Failures >= services.MaxFailuresOf(partition, group))
                {
                    over.Add((failed, one.Reason ?? (isRejected ? "rejected" : "returned too often"), isRejected));
                    continue;
                }

                leases.Wait(
                    failed,
                    Now + TimeSpan.FromMilliseconds(Math.Clamp(failure.RetryAt.Value - Wall.Value, 0, failure.BackoffMillis))
                );
            }
            else if (one.Backoff > TimeSpan.Zero)
            {
                leases.Wait(run, Now + one.Backoff);
            }
            else
            {
                leases.GiveBack(run);
            }
        }
    }
}
