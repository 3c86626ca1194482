using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Broker.Delivery;

/// <summary>
/// What is said of messages within transactions: nobody gets them until it is decided. Then the fold knows what became of them, whoever ended the transaction and whenever this is noticed.
/// </summary>
internal sealed partial class GroupDelivery
{
    private readonly List<Undecided> undecided = []; // under the gate
    private volatile bool mayGiveUp; // who was asked for messages, and so is the only one that delivers them

    /// <summary>Transactions that had a say here when this leadership began to deliver. Nothing is leased until they have ended, and then the log is asked anew.</summary>
    public required IReadOnlyList<ProducerIdentity> Before { get; init; }

    /// <summary>Whether one of the transactions that were before this leadership is still open.</summary>
    public async ValueTask<bool> MustAwaitOthersAsync()
    {
        Result<bool> isOpen = await partition.InspectAsync(state => Before.Any(transaction => state.Transactions.IsOpen(transaction.Id, transaction.Epoch)));
        return !isOpen.IsOk || isOpen.Value;
    }

    /// <summary>
    /// What was rejected by a transaction becomes a dead letter, here or under the next leader, and is never delivered again: whoever rejected it was told that this is done. Never fails; what does not work out
    /// is tried again.
    /// </summary>
    private void GiveUpRejected()
    {
        List<MessageRun> due = [];
        lock (gate)
        {
            while (mayGiveUp && leases.TryTakeRejected(Now, out MessageRun run))
            {
                due.Add(run);
            }
        }

        due.ForEach(run => _ = EndAsync(run, services.NameOf(group), "rejected", Settlement.Reject).AsTask());
    }

    /// <summary>The fold may have heard of the end of transactions.</summary>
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

        Result<(bool[] IsOpen, GroupCursor? Cursor)> seen = await partition.InspectAsync(state => (
            known.Select(one => state.Transactions.IsOpen(one.Transaction.Id, one.Transaction.Epoch)).ToArray(),
            state.Cursors.TryGet(group, out GroupCursor? cursor) ? cursor : null));
        if (!seen.IsOk)
        {
            return; // the next leader asks its own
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
            _ = EndAsync(run, services.NameOf(group), reason, isAsked ? Settlement.Reject : Settlement.Return).AsTask(); // who told of the end need not wait for it; never fails
        }
    }

    /// <summary>Notes what is to become of messages when the transaction is committed. Refused: they are delivered again, and the transaction says nothing of them.</summary>
    private async ValueTask<Error> EnlistAsync(
        ProducerIdentity transaction,
        List<MessageRun> runs,
        SharedBuffer records,
        PositionOrder? position = null,
        string? reason = null,
        TimeSpan rest = default,
        Action? deadLettered = null)
    {
        Undecided one = new(transaction, runs, position, reason, rest) { DeadLettered = deadLettered };
        lock (gate)
        {
            undecided.Add(one); // before it is stored: the end may come at once
        }

        PublishReceipt stored = await partition.AppendStateAsync(TransactionRecords.Enlisted(transaction.Id, transaction.Epoch, records), leadership);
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

    private async ValueTask EnlistAsync(ProducerIdentity transaction, SettleOrder order, List<Taken> taken, SettleOutcome[] outcomes)
    {
        List<MessageRun> runs = taken.ConvertAll(static one => one.Run);
        if (order.Settlement == Settlement.Acknowledge)
        {
            Note(outcomes, taken, await EnlistAsync(transaction, runs, CursorRecords.Settled(group, [.. runs.Select(static run => new OffsetRange(run.First, run.End))], Wall)));
            return;
        }

        int more = order.Settlement == Settlement.Reject ? History.Rejection : 0;
        TimeSpan rest = order.Settlement == Settlement.Reject ? TimeSpan.Zero : order.Delay ?? RetryBackoff.After(partition.Topic, runs[0].History.Failures + 1, runs[0].First);
        List<FailedMessages> failed = runs.ConvertAll(run => new FailedMessages(run.First, run.End, run.History.Failures + 1 + more, UnixMillis.None));
        Note(outcomes, taken, await EnlistAsync(transaction, runs, CursorRecords.Failed(group, failed, new UnixMillis(Wall.Value + (long)rest.TotalMilliseconds), Wall), reason: order.Reason));
    }

    /// <summary>Whoever reads in order has to begin where a transaction of the one before leaves off (docs/rules.md T8). Under the gate.</summary>
    private bool MustAwaitDecision() => undecided.Exists(one => one.Position is { } position && position.Epoch != leases.Epoch);

    /// <summary>Under the gate.</summary>
    private void Decide(Undecided one, GroupCursor? cursor, List<(MessageRun Run, string Reason, bool IsAsked)> over)
    {
        if (one.Position is { } position && cursor is not null)
        {
            if (cursor.Start >= position.Next)
            {
                TraceAcks(leases.SettleBelow(cursor.Start));
            }
            else
            {
                foreach (MessageRun run in leases.Reassign(leases.Epoch))
                {
                    leases.GiveBack(run); // aborted: what was read for it comes again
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
                    Trace(TraceStep.Acked, run, isInTransaction: true);
                }
            }
            else if (cursor.FailureOf(run.First) is { } failure && failure.Failures > run.History.Failures)
            {
                bool isRejected = failure.Failures >= History.Rejection;
                MessageRun failed = run with { History = isRejected ? run.History with { Failures = failure.Failures } : run.History.Failed() };
                TraceFailure(isRejected ? TraceStep.Rejected : TraceStep.Nacked, run, one.Reason);
                if (isRejected || failed.History.Failures >= services.MaxFailuresOf(partition))
                {
                    over.Add((failed, one.Reason ?? (isRejected ? "rejected" : "returned too often"), isRejected));
                    continue;
                }

                leases.Wait(failed, Now + TimeSpan.FromMilliseconds(Math.Clamp(failure.RetryAt.Value - Wall.Value, 0, failure.RestMillis)));
            }
            else if (one.Rest > TimeSpan.Zero)
            {
                leases.Wait(run, Now + one.Rest);
            }
            else
            {
                leases.GiveBack(run);
            }
        }
    }

    /// <param name="runs">Taken out of their leases.</param>
    /// <param name="position">Of a commit by offset.</param>
    /// <param name="reason">For the dead letter, as far as this leader knows.</param>
    /// <param name="rest">Until they are delivered again, when the transaction is aborted.</param>
    private sealed class Undecided(ProducerIdentity transaction, IReadOnlyList<MessageRun> runs, PositionOrder? position, string? reason, TimeSpan rest)
    {
        public ProducerIdentity Transaction => transaction;

        public IReadOnlyList<MessageRun> Runs => runs;

        public PositionOrder? Position => position;

        public string? Reason => reason;

        public TimeSpan Rest => rest;

        /// <summary>Set when the transaction dead-letters the messages instead of acknowledging them. Called after the commit.</summary>
        public Action? DeadLettered { get; init; }

        /// <summary>The fold knows of it, or never will.</summary>
        public bool IsStored { get; set; }
    }
}
