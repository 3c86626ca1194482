using GoQueue.Broker.Delivery.Activity;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Policies;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Partitions.Cursors;
using GoQueue.Replication;

namespace GoQueue.Broker.Delivery.Settling;

/// <summary>Applies acknowledgements, nacks, rejections and extensions to leases, and expires the others.</summary>
internal sealed class LeaseSettler(
    DeliveryState state,
    DurableState durable,
    OpenSettlements open,
    MessageEnder ender,
    DeliveryActivity activity
)
{
    /// <summary>The error that a job shows after its lease has expired.</summary>
    private const string ExpiryError = "the lease expired before the consumer settled the message";

    private readonly Lock gate = state.Gate;
    private readonly GroupLeases leases = state.Leases;
    private readonly GroupView partition = state.Partition;
    private readonly DeliveryServices services = state.Services;
    private int expiring; // running tasks that handle expired leases; guarded by gate

    public bool IsExpiring
    {
        get
        {
            lock (gate)
            {
                return expiring > 0 || leases.NextExpiry <= state.Now;
            }
        }
    }

    /// <summary>
    /// Settles messages and returns one outcome per receipt. If settlement fails, the message stays leased or is redelivered.
    /// </summary>
    /// <param name="transaction">Null settles immediately.</param>
    public async ValueTask<IReadOnlyList<SettleOutcome>> SettleAsync(SettleOperation operation, ProducerIdentity? transaction)
    {
        ChangeKinds kind = operation.Settlement switch
        {
            Settlement.Acknowledge => ChangeKinds.Acknowledging,
            Settlement.Extend or Settlement.Withdraw => ChangeKinds.Renewing,
            _ => ChangeKinds.Failing,
        };
        PendingChange request = new(kind, []) { Receipts = operation.Receipts };
        lock (gate)
        {
            state.Pending.Begin(request);
        }

        try
        {
            return await SettleAsync(operation, transaction, request.Runs);
        }
        finally
        {
            lock (gate)
            {
                state.Pending.End(request);
            }
        }
    }

    /// <summary>Returns one task for each request in progress that has a receipt of one of the deliveries.</summary>
    public Task[] FindRequests(HashSet<long> deliveries)
    {
        lock (gate)
        {
            return
            [
                .. state
                    .Pending.Of(ChangeKinds.Appending)
                    .Where(one => one.Receipts.Any(receipt => deliveries.Contains(receipt.Delivery)))
                    .Select(PendingChanges.WhenEnded),
            ];
        }
    }

    /// <summary>Dead-letters the leased messages below an offset, unless the dead-letter topic has just rejected a message.</summary>
    public void RevokeBelow(Offset position)
    {
        if (position <= partition.LogStart)
        {
            return;
        }

        List<MessageRun> revoked = [];
        PendingChange change = new(ChangeKinds.Failing, revoked);
        lock (gate)
        {
            // A lease without an expiry belongs to a poll in progress.
            Lease[] overdue = ender.MayRetire ? [.. leases.Within(partition.LogStart, position)] : [];
            List<MessageRun> cancelled = [];
            foreach (Lease lease in overdue.Where(static lease => lease.ExpiresAt < TimeSpan.MaxValue))
            {
                int count = (int)Math.Min(lease.Count, position - lease.First);
                MessageRun run = leases.Take(lease.Delivery, lease.First, count, TimeSpan.MinValue).Value;
                revoked.AddRange(WithoutCancelled(run, cancelled).Select(static one => one with { History = one.History.Failed() }));
                leases.MarkRevoked(lease.Delivery);
            }

            if (cancelled.Count > 0)
            {
                state.Release(cancelled); // no poll leases them, and JobControl settles them
            }

            if (revoked.Count == 0)
            {
                return;
            }

            state.Pending.Begin(change);
        }

        state.Limiter?.Update();
        state.Tasks.Observe(AfterRevocationAsync(change), "ending revoked leases");
    }

    /// <summary>Revokes expired leases. The expiry of a lease that a client has received counts as a failure.</summary>
    public void Expire()
    {
        List<MessageRun>? failed = null;
        PendingChange? change = null;
        List<MessageRun>? lost = null;
        List<MessageRun>? cancelled = null;
        List<(int Index, string Consumer, bool WasSuspect)>? alone = null; // suspects if their consumers also had leases on other nodes
        lock (gate)
        {
            while (leases.TryExpire(state.Now, out Lease? lease))
            {
                if (state.Unconfirmed.Remove(lease!.Delivery))
                {
                    // This is no failure. The attempt number still advances, because only the confirmation may have been lost.
                    List<MessageRun> runs = [new(lease.First, lease.Count, lease.History), .. leases.TakeAll(lease.Delivery)];
                    state.Release(runs);
                    (lost ??= []).AddRange(runs);
                    continue;
                }
                int others = services.Consumers.CountOf(state.Group, lease.Consumer);
                int maxFailures = lease.History.MaxFailures(partition.Policy.IsolationLimit);
                foreach (MessageRun run in WithoutCancelled(new MessageRun(lease.First, lease.Count, lease.History), cancelled ??= []))
                {
                    (failed ??= []).Add(
                        services.Poison.Expire(state.Group, lease, others, maxFailures, state.Now) with
                        {
                            First = run.First,
                            Count = run.Count,
                        }
                    );
                    if (
                        !failed[^1].History.IsSuspect
                        && (services.Poison.MayIsolate(lease, maxFailures) || PoisonIsolation.MayRepeat(lease, maxFailures))
                    )
                    {
                        (alone ??= []).Add((failed.Count - 1, lease.Consumer, lease.History.IsSuspect));
                    }
                }

                activity.LeaseExpired(lease.Consumer, lease.Count);
            }

            if (failed is not null)
            {
                expiring++;
                change = state.Pending.Begin(new(ChangeKinds.Failing, failed));
            }
        }

        if (cancelled is { Count: > 0 })
        {
            state.Limiter?.Update();
            state.Tasks.Observe(ender.EndCancelledAsync(cancelled), "ending cancelled jobs");
        }

        if (lost is not null)
        {
            state.Limiter?.Update();
            state.Tasks.Observe(durable.ReleaseAsync(lost), "releasing durable leases");
        }

        if (failed is not null)
        {
            services.Metrics.Expired(failed.Sum(run => run.Count));
            failed.ForEach(run => state.Tracer.Failed(TraceStep.TimedOut, run));
            state.Limiter?.Update();
            state.Tasks.Observe(AfterExpiryAsync(change!, failed, alone ?? []), "ending expired leases");
        }
    }

    private async ValueTask<IReadOnlyList<SettleOutcome>> SettleAsync(
        SettleOperation operation,
        ProducerIdentity? transaction,
        List<MessageRun> changing
    )
    {
        SettleOutcome[] outcomes = new SettleOutcome[operation.Receipts.Count];
        if (operation.Settlement is not (Settlement.Extend or Settlement.Withdraw) && partition.CheckEnoughReplicas() is { } tooFew)
        {
            // The leases stay, so that the consumer can retry and no other consumer repeats the job.
            Array.Fill(outcomes, new SettleOutcome(new Error(ErrorCode.NotEnoughReplicas, tooFew), UnixMillis.None));
            return outcomes;
        }

        List<SettlingMessages> taken = SettlingMessages.Joined(
            Take(operation, outcomes, changing, transaction is not null, out List<MessageRun>? cancelled)
        );
        if (cancelled is { Count: > 0 })
        {
            await ender.EndCancelledAsync(cancelled); // if this fails, JobControl settles them later
        }

        if (taken.Count == 0) // every receipt was rejected, extended or released
        {
            if (operation.Settlement == Settlement.Withdraw)
            {
                await durable.SaveRatesAsync();
            }

            Receipt[] changed =
                operation.Settlement is Settlement.Extend or Settlement.Withdraw
                && (durable.HasLeases || services.SettingsOf(state.Group).DurableLeases)
                    ? [.. operation.Receipts.Where((_, i) => outcomes[i].Error.Code == ErrorCode.None)]
                    : [];
            return changed.Length > 0 && await durable.ChangeAsync(changed) is { Code: not ErrorCode.None } unsure
                ? Array.ConvertAll(outcomes, one => one.Error.Code == ErrorCode.None ? new SettleOutcome(unsure, UnixMillis.None) : one)
                : outcomes;
        }

        if (transaction is { } known)
        {
            await open.EnlistAsync(known, operation, taken, outcomes);
            return outcomes;
        }

        if (operation.Settlement == Settlement.Snooze)
        {
            await SnoozeAsync(operation, taken, outcomes);
            return outcomes;
        }

        // Handle retriable and terminal messages separately, each with its own outcome.
        List<SettlingMessages> over =
            operation.Settlement == Settlement.Return ? taken.FindAll(one => AfterNack(one.Run) is not null)
            : operation.Settlement is Settlement.Reject or Settlement.Expire ? taken
            : [];
        List<SettlingMessages> again = operation.Settlement == Settlement.Return ? [.. taken.Except(over)] : [];
        if (operation.Settlement == Settlement.Acknowledge)
        {
            Error error = await ender.AcknowledgeAsync(taken.ConvertAll(one => one.Run));
            SettlingMessages.RecordResult(outcomes, taken, error);
            services.Metrics.Acknowledged(error.Code == ErrorCode.None ? taken.Sum(one => one.Run.Count) : 0);
            if (error.Code == ErrorCode.None)
            {
                taken.ForEach(one => state.Tracer.Add(TraceStep.Acked, one.Run));
            }
        }

        if (again.Count > 0)
        {
            again.ForEach(one => state.Tracer.Failed(TraceStep.Nacked, one.Run, operation.Reason, operation.Delay));
            // The backoff depends on the number of failures.
            await TaskWaiting.AllAsync(
                again
                    .GroupBy(static one => one.Run.History.Failures)
                    .Select(async same =>
                        SettlingMessages.RecordResult(
                            outcomes,
                            [.. same],
                            await ReturnAsync(
                                [.. same.Select(static one => one.Run with { History = one.Run.History.Failed() })],
                                operation
                            )
                        )
                    )
            );
        }

        string reason = operation.Reason
            ?? (operation.Settlement == Settlement.Return && over.Count > 0 ? AfterNack(over[0].Run) : null)
            ?? "rejected";
        if (operation.Settlement == Settlement.Expire)
        {
            reason = "expired";
        }
        else
        {
            services.Metrics.Failed(again.Concat(over).Sum(one => one.Run.Count));
            over = over.ConvertAll(one => one with { Run = one.Run with { History = one.Run.History.Failed() } });
        }

        TraceStep step = operation.Settlement switch
        {
            Settlement.Return => TraceStep.Nacked,
            Settlement.Expire => TraceStep.Expired,
            _ => TraceStep.Rejected,
        };
        over.ForEach(one => state.Tracer.Failed(step, one.Run, operation.Reason));
        await TaskWaiting.AllAsync(
            over.OrderBy(static one => one.Run.First)
                .Select(async one =>
                    SettlingMessages.RecordResult(
                        outcomes,
                        [one],
                        await ender.EndAsync(one.Run, operation.GroupName, reason, operation.Settlement)
                    )
                )
        );

        return outcomes;
    }

    /// <summary>Takes the messages out of their leases, or renews them.</summary>
    /// <param name="cancelled">The cancelled messages whose leases have ended. They are not part of the result.</param>
    private List<SettlingMessages> Take(
        SettleOperation operation,
        SettleOutcome[] outcomes,
        List<MessageRun> changing,
        bool isTransactional,
        out List<MessageRun>? cancelled
    )
    {
        Expire();
        cancelled = null;
        List<SettlingMessages> taken = new(operation.Receipts.Count);
        List<MessageRun>? withdrawn = null;
        TimeSpan now = state.Now;
        lock (gate)
        {
            for (int i = 0; i < operation.Receipts.Count; i++)
            {
                Receipt receipt = operation.Receipts[i];
                if (operation.Settlement != Settlement.Withdraw)
                {
                    state.Confirm(receipt.Delivery); // the receipt proves the delivery, so the lease has its real expiry again
                }

                string consumer = leases.ConsumerOf(receipt.Delivery);
                Lease? extended = operation.Settlement == Settlement.Extend ? leases.Find(receipt.Delivery, receipt.First) : null;
                if (!leases.Take(receipt.Delivery, receipt.First, receipt.Count, now).TryGet(out MessageRun run, out Error error))
                {
                    outcomes[i] = new SettleOutcome(error, UnixMillis.None);
                    continue;
                }

                state.Confirm(receipt.Delivery);
                changing.Add(run);
                activity.Settled(consumer, operation.Settlement, run.Count, now);
                if (operation.Settlement is Settlement.Withdraw or Settlement.Expire)
                {
                    state.Limiter?.Refund(run);
                }

                Offset[]? stopped = state.Marks?.CancellingIn(run);
                outcomes[i] = new SettleOutcome(default, UnixMillis.None) { Cancelled = stopped };
                if (operation.Settlement == Settlement.Withdraw)
                {
                    (withdrawn ??= []).Add(run);
                    if (state.Limiter is not null)
                    {
                        (state.Unwanted ??= new UnwantedReleases()).Add(run);
                    }
                }
                else if (operation.Settlement != Settlement.Extend && stopped is not null)
                {
                    List<MessageRun> others = WithoutCancelled(run, cancelled ??= []);
                    if (isTransactional)
                    {
                        // The transaction must not commit the results of a cancelled job.
                        outcomes[i] = outcomes[i] with
                        {
                            Error = new Error(ErrorCode.LeaseExpired, $"message {stopped[0]} was cancelled"),
                        };
                        (withdrawn ??= []).AddRange(others);
                        continue;
                    }

                    foreach (MessageRun other in others)
                    {
                        taken.Add(new SettlingMessages(other, [i]));
                    }
                }
                else if (operation.Settlement != Settlement.Extend)
                {
                    taken.Add(new SettlingMessages(run, [i]));
                }
                else if (operation.Delay is not { Ticks: > 0 } visibility)
                {
                    leases.GiveBack(run); // returned unprocessed, so not a failure
                    state.Wake();
                }
                else
                {
                    Lease renewed = leases.Renew(receipt.Delivery, run, consumer, now + visibility);
                    (renewed.StartedAt, renewed.Progress) = (extended!.StartedAt, operation.Progress ?? extended.Progress);
                    outcomes[i] = outcomes[i] with
                    {
                        LeaseExpiresAt = new UnixMillis(state.Wall.Value + (long)visibility.TotalMilliseconds),
                    };
                    state.Tracer.Add(TraceStep.Extended, run, outcomes[i].LeaseExpiresAt);
                    state.Wake(); // the lease may now end earlier
                }
            }

            if (withdrawn is not null)
            {
                state.Withdraw(withdrawn);
            }
        }

        state.Limiter?.Update();
        return taken;
    }

    private async ValueTask<Error> ReturnAsync(List<MessageRun> failed, SettleOperation operation)
    {
        TimeSpan rest = operation.Delay ?? partition.Policy.BackoffOf(failed[0].History.Failures, failed[0].First);
        Receipt[] followers = durable.KeptFollowersOf(failed);
        PublishReceipt noted = await RecordFailuresAsync(failed, rest, operation.Reason, followers);
        state.GiveBack(failed, state.Now + rest);
        return noted.Error;
    }

    /// <summary>Postpones messages as if their delivery had not happened. A message that retention has deleted cannot wait.</summary>
    private async Task SnoozeAsync(SettleOperation operation, List<SettlingMessages> taken, SettleOutcome[] outcomes)
    {
        List<SettlingMessages> deleted = taken.FindAll(one => state.AfterFailure(one.Run, FailureCause.Snooze) is not null);
        List<SettlingMessages> kept = [.. taken.Except(deleted)];
        if (kept.Count > 0)
        {
            TimeSpan delay = operation.Delay ?? TimeSpan.Zero;
            List<MessageRun> runs = kept.ConvertAll(static one =>
                one.Run with
                {
                    History = one.Run.History.Withdrawn() with { WasSnoozed = true },
                }
            );
            PublishReceipt stored = await RecordFailuresAsync(
                runs,
                delay,
                operation.Reason,
                durable.KeptFollowersOf(runs),
                FailureKind.Snoozed
            );
            kept.ForEach(one => state.Tracer.Failed(TraceStep.Moved, one.Run, $"snoozed: {operation.Reason ?? "no reason given"}", delay));
            runs.Reverse(); // so that no message of a key becomes available before an earlier one
            state.GiveBack(runs, state.Now + delay);
            services.Metrics.Snoozed(runs.Sum(static run => run.Count));
            SettlingMessages.RecordResult(outcomes, kept, stored.Error);
        }

        foreach (SettlingMessages one in deleted)
        {
            Error error = await ender.EndAsync(one.Run, operation.GroupName, DeliveryPolicy.RetentionReason, Settlement.Reject);
            Error gone = new(ErrorCode.OffsetOutOfRange, $"retention has deleted message {one.Run.First}, so it was dead-lettered instead");
            SettlingMessages.RecordResult(outcomes, [one], error.Code == ErrorCode.None ? gone : error);
        }
    }

    /// <summary>Returns the parts of a run that are not cancelled, and adds the others to a list. The caller holds the gate.</summary>
    private List<MessageRun> WithoutCancelled(MessageRun run, List<MessageRun> cancelled)
    {
        List<MessageRun> others = [];
        foreach (Offset message in state.Marks?.CancellingIn(run) ?? [])
        {
            others.Add(run with { Count = (int)(message - run.First) });
            cancelled.Add(run with { First = message, Count = 1 });
            run = run with { First = message.Next, Count = (int)(run.End - message.Next) };
        }

        others.Add(run);
        others.RemoveAll(static part => part.Count == 0);
        return others;
    }

    /// <param name="followers">See <see cref="DurableState.KeptFollowersOf"/>.</param>
    private async ValueTask<PublishReceipt> RecordFailuresAsync(
        List<MessageRun> failed,
        TimeSpan rest,
        string? error,
        Receipt[] followers,
        FailureKind kind = FailureKind.Failed
    )
    {
        List<FailedMessages> runs = failed.ConvertAll(run => state.FailureOf(run, run.History.Failures, error) with { Kind = kind });
        ValueTask<PublishReceipt> stored = partition.AppendStateAsync(
            CursorRecords.Failed(state.Group, runs, new UnixMillis(state.Wall.Value + (long)rest.TotalMilliseconds), state.Wall),
            state.Leadership
        );
        if (followers.Length > 0)
        {
            await durable.ChangeAsync(followers);
        }

        return await stored;
    }

    /// <summary>Requeues or dead-letters expired messages. Never throws; if a write fails, the messages are redelivered.</summary>
    private async Task AfterExpiryAsync(
        PendingChange change,
        List<MessageRun> failed,
        List<(int Index, string Consumer, bool WasSuspect)> alone
    )
    {
        await TaskWaiting.AllAsync(
            alone.Select(async one =>
            {
                MessageRun run = failed[one.Index];
                bool isSuspect = one.WasSuspect
                    ? await services.Poison.HadRetryElsewhereAsync(state.Group, one.Consumer)
                    : await services.Poison.HadLeasesElsewhereAsync(state.Group, one.Consumer);
                if (isSuspect)
                {
                    lock (gate)
                    {
                        failed[one.Index] = run with { History = run.History with { IsSuspect = true } };
                    }
                }
            })
        );
        if (services.Has(DeliberateBugs.ThrowAfterExpiry))
        {
            throw new PlantedException();
        }

        List<MessageRun> again = failed.FindAll(run => state.AfterFailure(run, FailureCause.LeaseExpiry) is null);
        if (again.Count > 0)
        {
            Receipt[] followers = durable.KeptFollowersOf(again);
            state.GiveBack(again, state.Now); // no backoff: the visibility timeout has already elapsed
            await RecordFailuresAsync(again, TimeSpan.Zero, ExpiryError, followers);
        }

        await TaskWaiting.AllAsync(
            failed
                .Except(again)
                .OrderBy(static run => run.First) // the dead-letter topic keeps the order of each key
                .Select(run => ender.EndAsync(run, services.NameOf(state.Group), "not settled in time", Settlement.Return).AsTask())
        );
        lock (gate)
        {
            expiring--;
            state.Pending.End(change);
        }
    }

    private async Task AfterRevocationAsync(PendingChange change)
    {
        List<MessageRun> revoked = change.Runs;
        string group = services.NameOf(state.Group);
        await TaskWaiting.AllAsync(
            revoked
                .OrderBy(static run => run.First)
                .Select(run => ender.EndAsync(run, group, MessageEnder.RevocationReason, Settlement.Reject).AsTask())
        );
        lock (gate)
        {
            state.Pending.End(change);
        }
    }

    private string? AfterNack(in MessageRun run) => state.AfterFailure(run with { History = run.History.Failed() }, FailureCause.Nack);
}
