using GoQueue.Broker.Delivery.DeadLettering;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Delivery.Settling;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Monitoring;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>Settlement and expiry of leased messages.</summary>
internal sealed partial class GroupDelivery
{
    private readonly DeadLetterBackoff deadLetterBackoff = new();
    private readonly DeliveryActivity activity = new(services.Activity, group, partition.Partition.Topic);
    private int expiring; // running tasks that handle expired leases; guarded by gate

    public bool IsExpiring
    {
        get
        {
            lock (gate)
            {
                return expiring > 0 || leases.NextExpiry <= Now;
            }
        }
    }

    /// <summary>
    /// Settles messages and returns one outcome per receipt. If settlement fails, the message stays leased or is redelivered.
    /// </summary>
    /// <param name="transaction">Null settles immediately.</param>
    public async ValueTask<IReadOnlyList<SettleOutcome>> SettleAsync(SettleOperation operation, ProducerIdentity? transaction)
    {
        SettleOutcome[] outcomes = new SettleOutcome[operation.Receipts.Count];
        List<SettlingMessages> taken = SettlingMessages.Joined(Take(operation, outcomes));
        if (taken.Count == 0) // every receipt was rejected, extended or released
        {
            Receipt[] changed = services.SettingsOf(group).DurableLeases
                ? [.. operation.Receipts.Where((_, i) => outcomes[i].Error.Code == ErrorCode.None)]
                : [];
            return changed.Length > 0 && await ReplicateAsync(0, changed) is { Code: not ErrorCode.None } unsure
                ? Array.ConvertAll(outcomes, one => one.Error.Code == ErrorCode.None ? new SettleOutcome(unsure, UnixMillis.None) : one)
                : outcomes;
        }

        if (transaction is { } known)
        {
            await EnlistAsync(known, operation, taken, outcomes);
            return outcomes;
        }

        // Handle retriable and terminal messages separately, each with its own outcome.
        int maxFailures = services.MaxFailuresOf(partition, group);
        List<SettlingMessages> over =
            operation.Settlement == Settlement.Return ? taken.FindAll(one => one.Run.History.Failures + 1 >= maxFailures)
            : operation.Settlement is Settlement.Reject or Settlement.Expire ? taken
            : [];
        List<SettlingMessages> again =
            operation.Settlement == Settlement.Return ? taken.FindAll(one => one.Run.History.Failures + 1 < maxFailures) : [];
        if (operation.Settlement == Settlement.Acknowledge)
        {
            circuitBreaker.Reset();
            Error error = await CommitSettlementAsync(taken.ConvertAll(one => one.Run));
            RecordResult(outcomes, taken, error);
            services.Metrics.Acknowledged(error.Code == ErrorCode.None ? taken.Sum(one => one.Run.Count) : 0);
            if (error.Code == ErrorCode.None)
            {
                taken.ForEach(one => tracer.Add(TraceStep.Acked, one.Run));
            }
        }

        if (again.Count > 0)
        {
            again.ForEach(one => tracer.Failed(TraceStep.Nacked, one.Run, operation.Reason, operation.Delay));
            // The backoff depends on the number of failures.
            await TaskWaiting.AllAsync(
                again
                    .GroupBy(static one => one.Run.History.Failures)
                    .Select(async same =>
                        RecordResult(
                            outcomes,
                            [.. same],
                            await ReturnAsync(
                                [.. same.Select(static one => one.Run with { History = one.Run.History.Failed() })],
                                operation.Delay
                            )
                        )
                    )
            );
        }

        string reason = operation.Reason ?? (operation.Settlement == Settlement.Reject ? "rejected" : "returned too often");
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
        over.ForEach(one => tracer.Failed(step, one.Run, operation.Reason));
        await TaskWaiting.AllAsync(
            over.Select(async one =>
                RecordResult(outcomes, [one], await EndAsync(one.Run, operation.GroupName, reason, operation.Settlement))
            )
        );

        return outcomes;
    }

    /// <summary>Takes the messages out of their leases, or renews them.</summary>
    private List<SettlingMessages> Take(SettleOperation operation, SettleOutcome[] outcomes)
    {
        Expire();
        List<SettlingMessages> taken = new(operation.Receipts.Count);
        TimeSpan now = Now;
        lock (gate)
        {
            for (int i = 0; i < operation.Receipts.Count; i++)
            {
                Receipt receipt = operation.Receipts[i];
                string consumer = leases.ConsumerOf(receipt.Delivery);
                if (!leases.Take(receipt.Delivery, receipt.First, receipt.Count, now).TryGet(out MessageRun run, out Error error))
                {
                    outcomes[i] = new SettleOutcome(error, UnixMillis.None);
                    continue;
                }

                activity.Settled(consumer, operation.Settlement, run.Count, now);
                if (operation.Settlement is Settlement.Withdraw or Settlement.Expire)
                {
                    limiter?.Refund(run);
                }

                if (operation.Settlement == Settlement.Withdraw)
                {
                    GiveBack(run with { History = run.History with { Deliveries = run.History.Deliveries - 1 } });
                }
                else if (operation.Settlement != Settlement.Extend)
                {
                    taken.Add(new SettlingMessages(run, [i]));
                }
                else if (operation.Delay is not { Ticks: > 0 } visibility)
                {
                    leases.GiveBack(run); // returned unprocessed, so not a failure
                    Wake();
                }
                else
                {
                    leases.Renew(receipt.Delivery, run, consumer, now + visibility);
                    outcomes[i] = new SettleOutcome(default, new UnixMillis(Wall.Value + (long)visibility.TotalMilliseconds));
                    tracer.Add(TraceStep.Extended, run, outcomes[i].LeaseExpiresAt);
                }
            }
        }

        limiter?.Update();
        return taken;
    }

    /// <summary>Appends the settlement and waits for the commit. After that, no leader redelivers the messages.</summary>
    private async ValueTask<Error> CommitSettlementAsync(List<MessageRun> runs)
    {
        Error error = await settlements.AppendAsync(runs);
        if (error.Code != ErrorCode.None)
        {
            GiveBack(runs, Now); // The record may still commit, which the next leader will see. This leader can only redeliver.
        }
        else if (IsOrdered)
        {
            lock (gate)
            {
                runs.ForEach(run => leases.End(run.First, run.End));
                Wake();
            }
        }

        return error;
    }

    private async ValueTask<Error> ReturnAsync(List<MessageRun> failed, TimeSpan? delay)
    {
        TimeSpan rest = delay ?? services.BackoffOf(partition.Topic, group, failed[0].History.Failures, failed[0].First);
        PublishReceipt noted = await RecordFailuresAsync(failed, rest);
        GiveBack(failed, Now + rest);
        return noted.Error;
    }

    private ValueTask<PublishReceipt> RecordFailuresAsync(List<MessageRun> failed, TimeSpan rest)
    {
        List<FailedMessages> runs = failed.ConvertAll(run => new FailedMessages(run.First, run.End, run.History.Failures, UnixMillis.None));
        return partition.AppendStateAsync(
            CursorRecords.Failed(group, runs, new UnixMillis(Wall.Value + (long)rest.TotalMilliseconds), Wall),
            leadership
        );
    }

    /// <summary>Dead-letters and settles the messages in one transaction. On failure they are redelivered.</summary>
    /// <param name="end">
    /// Return means that attempts are exhausted, which a consumer outage could cause for every message. Reject and Expire are explicit
    /// requests.
    /// </param>
    private async ValueTask<Error> EndAsync(MessageRun run, string groupName, string reason, Settlement end)
    {
        TimeSpan rest = RetryBackoff.AfterLast(partition.Topic, Math.Max(1, run.History.FailureCount), run.First);
        if (end == Settlement.Return && !circuitBreaker.TryAcquire(run.Count))
        {
            GiveBack([run], Now + rest);
            return default;
        }

        if (!services.SettingsOf(group).DeadLettersIn(partition.Topic) || (end == Settlement.Expire && !partition.Topic.DeadLetterExpired))
        {
            tracer.Failed(TraceStep.Discarded, run, reason);
            return await CommitSettlementAsync([run]);
        }

        if (CheckDeadLetterBackoff(run, rest) is { Code: not ErrorCode.None } cause)
        {
            return cause;
        }

        using DeliveryUsage.Pin pin = Usage.Hold();
        bool isSettling = false;
        int isRecorded = 0;
        MessageRun told = run with { History = run.History with { Failures = run.History.FailureCount } };
        Error moved = await services.DeadLetters.MoveAsync(partition, new DeadLetterRun(told, groupName, reason, transaction =>
            {
                isSettling = true;
                SharedBuffer settled = CursorRecords.Settled(group, [new OffsetRange(run.First, run.End)], Wall);
                return EnlistAsync(transaction, [run], settled, rest: rest, deadLettered: RecordDeadLetters);
            }));
        if (moved.Code == ErrorCode.None)
        {
            RecordDeadLetters();
        }

        RecordDeadLetterResult(run, groupName, moved);

        if (isSettling)
        {
            await DecideAsync();
        }
        else
        {
            GiveBack([run], Now + rest);
        }

        return moved;

        // The response to the commit and the commit marker arrive in either order, and the response can be lost.
        void RecordDeadLetters()
        {
            if (Interlocked.Exchange(ref isRecorded, 1) == 0)
            {
                services.Metrics.DeadLetters(run.Count);
                activity.DeadLettered(run.Count);
                tracer.Failed(TraceStep.DeadLettered, run, reason);
            }
        }
    }

    /// <summary>
    /// Returns None if dead-lettering may proceed. During the backoff after a rejection, postpones the messages and returns that error.
    /// </summary>
    private Error CheckDeadLetterBackoff(in MessageRun run, TimeSpan rest)
    {
        Error reason;
        lock (gate)
        {
            TimeSpan pause = deadLetterBackoff.RemainingAt(Now);
            if (pause == TimeSpan.Zero)
            {
                return default;
            }

            reason = deadLetterBackoff.LastError;
            leases.Wait(run, Now + (pause > rest ? pause : rest));
            Wake();
        }

        services.Metrics.DeadLettersRejected(run.Count);
        return reason;
    }

    private void RecordDeadLetterResult(in MessageRun run, string groupName, Error moved)
    {
        bool isNews;
        lock (gate)
        {
            if (moved.Code == ErrorCode.None)
            {
                deadLetterBackoff.Reset();
                return;
            }

            isNews = deadLetterBackoff.RecordFailure(run.First, moved, Now);
        }

        services.Metrics.DeadLettersRejected(run.Count);
        if (isNews)
        {
            services.LogDeadLetterRejection(partition.Partition, groupName, moved);
        }
    }

    /// <summary>Revokes expired leases. Each expiry counts as a failure.</summary>
    private void Expire()
    {
        List<MessageRun>? failed = null;
        lock (gate)
        {
            while (leases.TryExpire(Now, out Lease? lease))
            {
                int others = services.Consumers.CountOf(group, lease!.Consumer);
                (failed ??= []).Add(services.Poison.Expire(group, lease, others, services.MaxFailuresOf(partition, group), Now));
                activity.LeaseExpired(lease.Consumer, lease.Count);
            }

            expiring += failed is null ? 0 : 1;
        }

        if (failed is not null)
        {
            services.Metrics.Expired(failed.Sum(run => run.Count));
            failed.ForEach(run => tracer.Failed(TraceStep.TimedOut, run));
            limiter?.Update();
            _ = AfterExpiryAsync(failed);
        }
    }

    /// <summary>Requeues or dead-letters expired messages. Never throws; if a write fails, the messages are redelivered.</summary>
    private async Task AfterExpiryAsync(List<MessageRun> failed)
    {
        int maxFailures = services.MaxFailuresOf(partition, group);
        List<MessageRun> again = failed.FindAll(run => run.History.Failures < maxFailures || run.History.IsSuspect);
        if (again.Count > 0)
        {
            GiveBack(again, Now); // no backoff: the visibility timeout has already elapsed
            await RecordFailuresAsync(again, TimeSpan.Zero);
        }

        foreach (MessageRun run in failed.Except(again))
        {
            await EndAsync(run, services.NameOf(group), "not settled in time", Settlement.Return);
        }

        lock (gate)
        {
            expiring--;
        }
    }

    private void GiveBack(List<MessageRun> runs, TimeSpan until)
    {
        lock (gate)
        {
            foreach (MessageRun run in runs)
            {
                leases.Wait(run, until);
            }

            Wake();
        }
    }

    private static void RecordResult(SettleOutcome[] outcomes, List<SettlingMessages> settled, Error error)
    {
        foreach (SettlingMessages one in settled)
        {
            foreach (int place in one.ReceiptIndexes)
            {
                outcomes[place] = new SettleOutcome(error, UnixMillis.None);
            }
        }
    }
}
