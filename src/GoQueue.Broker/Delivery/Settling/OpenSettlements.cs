using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Policies;
using GoQueue.Broker.Positions.Operations;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Broker.Delivery.Settling;

/// <summary>
/// Transactional settlement. Messages are withheld until the transaction ends. The outcome is then read from the partition state, however
/// and whenever the transaction ended.
/// </summary>
internal sealed class OpenSettlements(DeliveryState state, DurableState durable, PostponedDeadLetters postponed)
{
    private readonly Lock gate = state.Gate;
    private readonly GroupLeases leases = state.Leases;
    private readonly GroupView partition = state.Partition;

    /// <summary>
    /// Returns whether a previous owner's transactional commit is pending; the new owner must resume from its outcome (docs/rules.md T8).
    /// The caller holds <c>gate</c>.
    /// </summary>
    public bool MustAwaitDecision() =>
        state.Pending.Of(ChangeKinds.InTransaction).Any(one => one.Position is { } position && position.Epoch != leases.Epoch);

    /// <summary>Applies the outcomes of transactions that have ended according to the partition state.</summary>
    /// <returns>The messages that must be dead-lettered.</returns>
    public async Task<List<(MessageRun Run, string Reason, bool IsAsked)>> DecideAsync()
    {
        PendingChange[] known;
        lock (gate)
        {
            known = [.. state.Pending.Of(ChangeKinds.InTransaction).Where(static one => one.IsStored)];
        }

        if (known.Length == 0)
        {
            return [];
        }

        Result<(bool[] IsOpen, GroupCursor? Cursor)> seen = await partition.InspectAsync(stored =>
            (
                known.Select(one => stored.Transactions.IsOpen(one.Transactions[0].Id, one.Transactions[0].Epoch)).ToArray(),
                stored.Cursors.TryGet(state.Group, out GroupCursor? cursor) ? cursor : null
            )
        );
        if (!seen.IsOk)
        {
            return []; // the next leader resolves them from its own state
        }

        List<(MessageRun Run, string Reason, bool IsAsked)> over = [];
        List<MessageRun> ended = [];
        List<(MessageRun Run, PendingChange Move)> notMoved = [];
        lock (gate)
        {
            for (int i = 0; i < known.Length; i++)
            {
                if (!seen.Value.IsOpen[i] && known[i].Kind != ChangeKinds.None)
                {
                    state.Pending.End(known[i]);
                    Decide(known[i], seen.Value.Cursor, over, notMoved);
                    ended.AddRange(known[i].Runs.Where(run => seen.Value.Cursor?.IsSettled(run.First) is false));
                }
            }

            state.Wake();
        }

        if (ended.Count > 0)
        {
            // An aborted transaction leaves the leases in the partition state.
            state.Tasks.Observe(durable.ReleaseAsync(ended), "releasing durable leases");
        }

        await TaskWaiting.AllAsync(notMoved.Select(one => postponed.AddAsync(one.Run, one.Move.Reason!, one.Move.Backoff)));
        return over;
    }

    /// <summary>
    /// Appends a settlement that takes effect on commit. If the append is rejected, the messages are redelivered and are not part of the
    /// transaction.
    /// </summary>
    public async ValueTask<Error> EnlistAsync(
        ProducerIdentity transaction,
        List<MessageRun> runs,
        SharedBuffer records,
        PositionOperation? position = null,
        string? reason = null,
        TimeSpan rest = default,
        Action? deadLettered = null
    )
    {
        PendingChange one = new(ChangeKinds.InTransaction, runs)
        {
            Transactions = [transaction],
            Position = position,
            Reason = reason,
            Backoff = rest,
            DeadLettered = deadLettered,
        };
        lock (gate)
        {
            state.Pending.Begin(one); // before the append, because the transaction may end immediately
        }

        PublishReceipt stored = await partition.AppendStateAsync(
            TransactionRecords.Enlisted(transaction.Id, transaction.Epoch, records),
            state.Leadership
        );
        bool isRefused = !stored.IsOk && !ErrorCodes.IsOutcomeUnknown(stored.Error.Code);
        lock (gate)
        {
            one.IsStored = true;
            if (isRefused)
            {
                state.Pending.End(one);
            }
        }

        if (isRefused && deadLettered is not null)
        {
            await TaskWaiting.AllAsync(runs.Select(run => postponed.AddAsync(run, reason!, rest)));
        }
        else if (isRefused)
        {
            state.GiveBack(runs, state.Now + rest);
            await durable.ReleaseAsync(runs);
        }

        return stored.Error;
    }

    public async ValueTask EnlistAsync(
        ProducerIdentity transaction,
        SettleOperation operation,
        List<SettlingMessages> taken,
        SettleOutcome[] outcomes
    )
    {
        List<MessageRun> runs = taken.ConvertAll(static one => one.Run);
        if (operation.Settlement == Settlement.Acknowledge)
        {
            SettlingMessages.RecordResult(
                outcomes,
                taken,
                await EnlistAsync(
                    transaction,
                    runs,
                    CursorRecords.Settled(state.Group, [.. runs.Select(static run => new OffsetRange(run.First, run.End))], state.Wall)
                )
            );
            return;
        }

        int more = operation.Settlement == Settlement.Reject ? DeliveryAttempts.Rejection : 0;
        TimeSpan rest =
            operation.Settlement == Settlement.Reject
                ? TimeSpan.Zero
                : operation.Delay ?? partition.Policy.BackoffOf(runs[0].History.Failures + 1, runs[0].First);
        List<FailedMessages> failed = runs.ConvertAll(run => state.FailureOf(run, run.History.Failures + 1 + more, operation.Reason));
        SettlingMessages.RecordResult(
            outcomes,
            taken,
            await EnlistAsync(
                transaction,
                runs,
                CursorRecords.Failed(state.Group, failed, new UnixMillis(state.Wall.Value + (long)rest.TotalMilliseconds), state.Wall),
                reason: operation.Reason
            )
        );
    }

    /// <summary>Applies a finished transaction's outcome. The caller holds <c>gate</c>.</summary>
    private void Decide(
        PendingChange one,
        GroupCursor? cursor,
        List<(MessageRun Run, string Reason, bool IsAsked)> over,
        List<(MessageRun Run, PendingChange Move)> notMoved
    )
    {
        if (one.Position is { } position && cursor is not null)
        {
            if (cursor.Start >= position.Next)
            {
                state.Tracer.Acked(leases.SettleBelow(cursor.Start));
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
                    state.Tracer.Add(TraceStep.Acked, run, isInTransaction: true);
                }
            }
            else if (one.DeadLettered is not null)
            {
                notMoved.Add((run, one));
            }
            else if (cursor.FailureOf(run.First) is { } failure && failure.Failures > run.History.Failures)
            {
                bool isRejected = failure.Failures >= DeliveryAttempts.Rejection;
                MessageRun failed = run with
                {
                    History = isRejected ? run.History with { Failures = failure.Failures } : run.History.Failed(),
                };
                state.Tracer.Failed(isRejected ? TraceStep.Rejected : TraceStep.Nacked, run, one.Reason);
                if (state.AfterFailure(failed, isRejected ? FailureCause.Rejection : FailureCause.Nack) is { } reason)
                {
                    over.Add((failed, one.Reason ?? reason, isRejected));
                    continue;
                }

                leases.Wait(
                    failed,
                    state.Now + TimeSpan.FromMilliseconds(Math.Clamp(failure.RetryAt.Value - state.Wall.Value, 0, failure.BackoffMillis))
                );
            }
            else
            {
                leases.GiveBack(run);
            }
        }
    }
}
