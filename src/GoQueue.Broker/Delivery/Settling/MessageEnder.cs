using GoQueue.Broker.Controller;
using GoQueue.Broker.Delivery.Activity;
using GoQueue.Broker.Delivery.DeadLettering;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Groups;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Policies;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Settling;

/// <summary>Ends messages for a group: acknowledges, discards or dead-letters them. If that fails, the messages are redelivered.</summary>
internal sealed class MessageEnder(
    DeliveryState state,
    DurableState durable,
    OpenSettlements open,
    PostponedDeadLetters postponed,
    DeliveryActivity activity
)
{
    /// <summary>The reason of a message whose lease retention has stopped waiting for.</summary>
    public const string RevocationReason = "retention ended during the lease";

    private readonly Lock gate = state.Gate;
    private readonly GroupLeases leases = state.Leases;
    private readonly GroupView partition = state.Partition;
    private readonly DeliveryServices services = state.Services;
    private readonly DeadLetterCircuitBreaker circuitBreaker = new();
    private readonly DeadLetterBackoff deadLetterBackoff = new(); // guarded by gate

    /// <summary>The message that the dead-letter topic last rejected, and the error.</summary>
    public (Offset Message, Error Error) Rejection
    {
        get
        {
            lock (gate)
            {
                return (deadLetterBackoff.Message, deadLetterBackoff.LastError);
            }
        }
    }

    /// <summary>Whether retention may end the backoff of failed messages to dead-letter them. The caller holds the gate.</summary>
    public bool MayRetire => !deadLetterBackoff.HasFailedRecently(state.Now);

    private bool StoresOutcomes => services.Image.Level >= FormatLevel.Three;

    /// <summary>Settles cancelled messages whose leases have ended, and releases their keys.</summary>
    public ValueTask<Error> EndCancelledAsync(List<MessageRun> runs) => CommitSettlementAsync(runs, TimeSpan.Zero, OutcomeKind.Cancelled);

    public ValueTask<Error> AcknowledgeAsync(List<MessageRun> runs)
    {
        circuitBreaker.Reset();
        return CommitSettlementAsync(runs, TimeSpan.Zero);
    }

    /// <summary>Ends the messages that a poll has dropped. Expired messages that are not dead-lettered share one record.</summary>
    public async Task DropAsync(DroppedMessages dropped)
    {
        string name = services.NameOf(state.Group);
        List<Task> ending = dropped.Retired.ConvertAll<Task>(run =>
            EndAsync(run, name, DeliveryPolicy.RetentionReason, Settlement.Reject).AsTask()
        );
        dropped.Expired.ForEach(run => state.Tracer.Failed(TraceStep.Expired, run));
        if (DeadLetters(Settlement.Expire))
        {
            ending.AddRange(dropped.Expired.Select(run => EndAsync(run, name, "expired", Settlement.Expire).AsTask()));
        }
        else if (dropped.Expired.Count > 0)
        {
            dropped.Expired.ForEach(run => state.Tracer.Failed(TraceStep.Discarded, run, "expired"));
            ending.Add(CommitSettlementAsync(dropped.Expired, RetryBackoff.AfterLast(partition.Topic, 1, Offset.Zero)).AsTask());
        }

        if (dropped.Overdue is { } overdue)
        {
            ending.Add(LoseAsync(overdue, name));
        }

        await TaskWaiting.AllAsync(ending);
    }

    /// <summary>Dead-letters and settles the messages in one transaction, or discards them.</summary>
    /// <param name="end">
    /// Return means that attempts are exhausted, which a consumer outage could cause for every message. Reject and Expire are explicit
    /// requests.
    /// </param>
    public async ValueTask<Error> EndAsync(MessageRun run, string groupName, string reason, Settlement end)
    {
        // A consumer cannot know that a nack was the last one, so the nack ends the later leases of the key like any other.
        Task revoked = Task.CompletedTask;
        if (end == Settlement.Return && leases.IsOrdered && !leases.KeepsFollowers())
        {
            lock (gate)
            {
                leases.RevokeFollowers(run);
            }

            revoked = durable.ReleaseAsync([run]);
        }

        PendingChange move = new(ChangeKinds.DeadLettering, [run]);
        lock (gate)
        {
            state.Pending.Begin(move);
        }

        try
        {
            Error error = await MoveAsync(run, groupName, reason, end);
            await revoked;
            return error;
        }
        finally
        {
            lock (gate)
            {
                state.Pending.End(move);
            }
        }
    }

    /// <summary>
    /// Dead-letters the messages that are never redelivered: those rejected in a committed transaction, and those that retention deleted
    /// during their lease. Never throws; failures are retried.
    /// </summary>
    public void DeadLetterDue()
    {
        foreach ((MessageRun run, string reason) in postponed.TakeDue())
        {
            state.Tasks.Observe(
                EndAsync(run, services.NameOf(state.Group), reason, Settlement.Reject),
                "dead-lettering postponed messages"
            );
        }
    }

    /// <summary>
    /// Applies the outcomes of transactions that have ended, and dead-letters the messages that they failed for the last time.
    /// </summary>
    public async Task DecideAsync()
    {
        foreach ((MessageRun run, string reason, bool isAsked) in await open.DecideAsync())
        {
            state.Tasks.Observe(
                EndAsync(run, services.NameOf(state.Group), reason, isAsked ? Settlement.Reject : Settlement.Return),
                "dead-lettering after a transaction"
            );
        }
    }

    /// <summary>Appends the settlement and waits for the commit. After that, no leader redelivers the messages.</summary>
    /// <param name="outcome">Null for messages that are acknowledged or skipped.</param>
    private async ValueTask<Error> CommitSettlementAsync(List<MessageRun> runs, TimeSpan rest, OutcomeKind? outcome = null)
    {
        Error error = await (outcome is { } kind && StoresOutcomes ? AppendOutcomeAsync(runs, kind) : state.Settlements.AppendAsync(runs));
        if (error.Code != ErrorCode.None)
        {
            await RequeueAsync(runs, rest); // The record may still commit, which the next leader will see. This leader can only redeliver.
        }
        else if (leases.IsOrdered)
        {
            lock (gate)
            {
                runs.ForEach(run => leases.End(run.First, run.End));
                state.Wake();
            }
        }

        return error;
    }

    private async ValueTask<Error> AppendOutcomeAsync(List<MessageRun> runs, OutcomeKind outcome)
    {
        List<OffsetRange> ranges = runs.ConvertAll(static run => new OffsetRange(run.First, run.End));
        return (await partition.AppendStateAsync(CursorRecords.Ended(state.Group, ranges, outcome, state.Wall), state.Leadership)).Error;
    }

    /// <summary>Settles messages that retention is due to delete, and counts them as retention would.</summary>
    private async Task LoseAsync(List<MessageRun> runs, string groupName)
    {
        // Retention counts the unsettled messages that it deletes. From here on, it waits until these are settled.
        HeldRanges held = new([.. runs.Select(static run => new OffsetRange(run.First, run.End))]);
        partition.Retention.Holds.Add(state.Group, held);
        Result<Offset> counted = await partition.InspectAsync(_ => partition.Retention.CountedBelow);
        Error error = await CommitSettlementAsync(runs, RetryBackoff.AfterLast(partition.Topic, 1, Offset.Zero));
        partition.Retention.Holds.Remove(held);
        long lost = counted.IsOk ? runs.Sum(run => Math.Clamp(run.End - counted.Value, 0, run.Count)) : 0;
        if (error.Code != ErrorCode.None || lost == 0)
        {
            return;
        }

        partition.Retention.CountLoss(groupName, lost);
        if (services.Image.Level >= FormatLevel.Two)
        {
            await partition.AppendStateAsync(CursorRecords.Lost(state.Group, lost, state.Wall), state.Leadership);
        }
    }

    private bool DeadLetters(Settlement end) =>
        partition.Policy.DeadLetters && (end != Settlement.Expire || partition.Topic.DeadLetterExpired);

    private async ValueTask RequeueAsync(List<MessageRun> runs, TimeSpan rest)
    {
        state.GiveBack(runs, state.Now + rest);
        await durable.ReleaseAsync(runs);
    }

    private async ValueTask<Error> MoveAsync(MessageRun run, string groupName, string reason, Settlement end)
    {
        TimeSpan rest = RetryBackoff.AfterLast(partition.Topic, Math.Max(1, run.History.FailureCount), run.First);
        if (end == Settlement.Return && partition.Policy.HasCircuitBreaker && !circuitBreaker.TryAcquire(run.Count))
        {
            await postponed.AddAsync(run, reason, rest);
            return default;
        }

        if (!DeadLetters(end))
        {
            state.Tracer.Failed(TraceStep.Discarded, run, reason);
            return await CommitSettlementAsync([run], TimeSpan.Zero, end == Settlement.Expire ? null : OutcomeKind.Failed);
        }

        (TimeSpan pause, Error cause) = CurrentBackoff();
        if (pause > TimeSpan.Zero)
        {
            services.Metrics.DeadLettersRejected(run.Count);
            await postponed.AddAsync(run, reason, pause > rest ? pause : rest);
            return cause;
        }

        using DeliveryUsage.Pin pin = state.Usage.Hold();
        bool isSettling = false;
        int isRecorded = 0;
        MessageRun told = run with { History = run.History with { Failures = run.History.FailureCount } };
        Error moved = await services.DeadLetters.MoveAsync(partition, new DeadLetterRun(told, groupName, reason, (transaction, outcomes) =>
            {
                isSettling = true;
                SharedBuffer settled = CursorRecords.Settled(
                    state.Group,
                    [new OffsetRange(run.First, run.End)],
                    state.Wall,
                    StoresOutcomes ? outcomes : null
                );
                return open.EnlistAsync(transaction, [run], settled, reason: reason, rest: rest, deadLettered: RecordDeadLetters);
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
            await postponed.AddAsync(run, reason, rest);
        }

        return moved;

        // The response to the commit and the commit marker arrive in either order, and the response can be lost.
        void RecordDeadLetters()
        {
            if (Interlocked.Exchange(ref isRecorded, 1) == 0)
            {
                services.Metrics.DeadLetters(run.Count);
                activity.DeadLettered(run.Count);
                state.Tracer.Failed(TraceStep.DeadLettered, run, reason);
            }
        }
    }

    /// <summary>Returns the remaining backoff after a rejection by the dead-letter topic, and that rejection.</summary>
    private (TimeSpan Remaining, Error Cause) CurrentBackoff()
    {
        lock (gate)
        {
            return (deadLetterBackoff.RemainingAt(state.Now), deadLetterBackoff.LastError);
        }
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

            isNews = deadLetterBackoff.RecordFailure(run.First, moved, state.Now);
        }

        services.Metrics.DeadLettersRejected(run.Count);
        if (isNews)
        {
            services.LogDeadLetterRejection(partition.Partition, groupName, moved);
        }
    }
}
