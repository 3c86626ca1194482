using GoQueue.Broker.Delivery.Activity;
using GoQueue.Broker.Delivery.DeadLettering;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Policies;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Broker.Delivery.Actions;

/// <summary>
/// Retries, dead-letters and cancels single jobs of one delivery (ADR 0087). An action claims its jobs, waits for their settlements in
/// progress, decides from the cursor, and commits before polls see the result. Thread-safe.
/// </summary>
internal sealed class JobControl
{
    private static readonly Error Busy = new(ErrorCode.OffsetNotAvailable, "another request is changing the jobs; retry");
    private static readonly Error Reloaded = new(ErrorCode.OutcomeUnknown, "the group's state was reloaded during the action; retry");

    private readonly DeliveryState state;
    private readonly Lock gate;
    private readonly GroupView partition;
    private readonly DeliveryServices services;
    private readonly DeliveryActivity activity;
    private Task resolving = Task.CompletedTask; // used only by ticks
    private bool isAbandoned; // guarded by gate

    /// <param name="loaded">The cursor from which the delivery was loaded.</param>
    public JobControl(DeliveryState state, GroupCursor loaded, DeliveryActivity activity)
    {
        (this.state, this.activity) = (state, activity);
        (gate, partition, services) = (state.Gate, state.Partition, state.Services);
        foreach (FailedMessages run in loaded.FailureCounts.Cancelled > 0 ? loaded.Failures : [])
        {
            for (Offset message = run.First; run.Kind == FailureKind.Cancelled && message < run.End; message = message.Next)
            {
                Marks.Cancel(message);
            }
        }
    }

    /// <summary>The caller holds the gate.</summary>
    private JobMarks Marks => state.Marks ??= new JobMarks(state.Pending);

    /// <summary>Combines the leases with a cursor. Takes time in proportion to the leases and, if requested, the parked messages.</summary>
    /// <param name="unrestored">See <see cref="UnrestoredJobs"/>.</param>
    public JobSnapshot Snapshot(GroupCursor cursor, bool hasParked, RunningJobs[] unrestored)
    {
        RunningJobs[] running;
        OffsetRange[] parked;
        JobSnapshot snapshot;
        lock (gate)
        {
            running =
            [
                .. state.Leases.Within(Offset.Zero, DeliveryState.NeverReached).Select(ToRunning),
                .. state.Pending.RangesOf(ChangeKinds.InTransaction).Select(Withheld),
                .. unrestored,
            ];
            parked = hasParked && state.Leases.Keys is { } keys ? [.. keys.AllParked()] : [];
            snapshot = new(partition.Partition, cursor, partition.LogStart)
            {
                Cancelling = new HashSet<Offset>(state.Marks?.Cancelling ?? []),
            };
        }

        Array.Sort(running, static (one, other) => one.Range.First.CompareTo(other.Range.First));
        Array.Sort(parked, static (one, other) => one.First.CompareTo(other.First));
        return snapshot with { Running = running, Parked = parked };

        // The transaction may have ended a moment ago.
        RunningJobs Withheld(OffsetRange range) =>
            RunningJobs.InTransaction(cursor.IsSettled(range.First) ? range with { End = range.First } : range);
    }

    /// <summary>Applies an action. After an error, some jobs may have been changed.</summary>
    /// <param name="messages">Distinct offsets of messages that the group can receive, or that are leased.</param>
    /// <param name="unrestored">See <see cref="UnrestoredJobs"/>.</param>
    /// <returns>For each message, why it was not changed, or null.</returns>
    public async Task<Result<Dictionary<Offset, string?>>> ApplyAsync(
        JobCommand command,
        IReadOnlyList<Offset> messages,
        RunningJobs[] unrestored
    )
    {
        using DeliveryUsage.Pin pin = state.Usage.Hold();
        if (partition.CheckEnoughReplicas() is { } tooFew)
        {
            return new Error(ErrorCode.NotEnoughReplicas, tooFew);
        }

        PendingChange claim = new(ChangeKinds.Claimed, MessageRun.Of(messages));
        if (!await AwaitAsync(() => TryClaim(claim)))
        {
            return Busy;
        }

        try
        {
            Dictionary<Offset, string?> results = [];
            List<MessageRun> stopped = [];
            Error error = await AwaitAsync(() => TryDecideRunning(command, messages, unrestored, results, stopped))
                ? await ChangeAsync(claim, command, messages, results, stopped)
                : Busy;
            return error.Code == ErrorCode.None ? results : error;
        }
        finally
        {
            await ReleaseAsync(claim);
        }
    }

    /// <summary>Settles the cancelled jobs whose leases have ended, and follows open moves to the dead-letter topic. One caller at a time.</summary>
    public void Tick()
    {
        if (state.Marks is not null && resolving.IsCompleted)
        {
            resolving = ResolveAsync();
            state.Tasks.Observe(resolving, "resolving job actions");
        }
    }

    /// <summary>Fails the actions in progress, which the delivery's successor may have missed. The caller holds the gate.</summary>
    public void Abandon() => isAbandoned = true;

    private static List<OffsetRange> RangesOf(IEnumerable<Offset> messages) =>
        [.. messages.Select(static message => new OffsetRange(message, message.Next))];

    private RunningJobs ToRunning(Lease lease) =>
        new(
            new OffsetRange(lease.First, lease.End),
            lease.History.Deliveries,
            new JobRun(
                RunningJobs.NameOf(lease.Consumer),
                lease.StartedAt is { } start ? (long)(state.Now - start).TotalMilliseconds : -1,
                lease.ExpiresAt == TimeSpan.MaxValue ? -1 : (long)Math.Max(0, (lease.ExpiresAt - state.Now).TotalMilliseconds),
                lease.Progress,
                IsCancelling: false
            )
        );

    /// <summary>
    /// Decides the running jobs, unless one of the others is being settled. A claimed job is not leased again, so the cursor then has
    /// the final state of the others. The caller holds the gate.
    /// </summary>
    /// <param name="stopped">Receives the running jobs that are cancelled, now or by an earlier request.</param>
    private Task? TryDecideRunning(
        JobCommand command,
        IReadOnlyList<Offset> messages,
        RunningJobs[] unrestored,
        Dictionary<Offset, string?> results,
        List<MessageRun> stopped
    )
    {
        JobSnapshot now = Snapshot(GroupCursor.At(Offset.Zero), hasParked: false, unrestored);
        List<MessageRun> resting = MessageRun.Of(messages.Where(message => now.RunningAt(message) is null));
        if (state.Pending.Overlaps(ChangeKinds.Appending, resting) is { } busy)
        {
            return busy;
        }

        foreach (Offset message in messages.Where(message => now.RunningAt(message) is not null))
        {
            results[message] = command.WhyNot(now.Describe(message), state.Wall);
            if (results[message] is null)
            {
                Marks.Cancel(message);
                Trace(command, new MessageRun(message, 1, new DeliveryAttempts(now.RunningAt(message)!.Attempt, 0)));
            }

            if (command.Action == JobAction.Cancel && Marks.IsCancelling(message))
            {
                stopped.Add(new MessageRun(message, 1, default));
            }
        }

        return null;
    }

    private async Task<Error> ChangeAsync(
        PendingChange claim,
        JobCommand command,
        IReadOnlyList<Offset> messages,
        Dictionary<Offset, string?> results,
        List<MessageRun> stopped
    )
    {
        if (!(await ReadCursorAsync()).TryGet(out (GroupCursor Cursor, Offset End) read, out Error error))
        {
            return error;
        }

        JobSnapshot snapshot = Snapshot(read.Cursor, hasParked: false, []);
        List<Job> chosen = [];
        foreach (Job job in messages.Where(message => !results.ContainsKey(message)).Order().Select(message => snapshot.Describe(message)))
        {
            results[job.Offset] = command.WhyNot(job, state.Wall);
            if (results[job.Offset] is null)
            {
                chosen.Add(job);
            }
        }

        error = command.Action switch
        {
            JobAction.Retry => await RetryAsync(chosen, read.Cursor),
            JobAction.DeadLetter => await DeadLetterAsync(claim, command, chosen),
            _ => await CancelAsync(command, chosen, stopped, read.Cursor),
        };

        // Also without a change: an earlier request may have failed after its append.
        error = error.Code == ErrorCode.None ? await AdoptAsync() : error;
        if (error.Code == ErrorCode.None)
        {
            EndBackoffs(command, messages, snapshot);
            services.Metrics.JobsChanged(command.Action, results.Values.Count(static detail => detail is null));
        }

        return error;
    }

    private async Task<Error> RetryAsync(List<Job> jobs, GroupCursor cursor)
    {
        List<FailedMessages> due = jobs.ConvertAll(job =>
            cursor.FailureOf(job.Offset)!.Value with
            {
                First = job.Offset,
                End = job.Offset.Next,
            }
        );
        Error error = due.Count == 0 ? default : await AppendAsync(CursorRecords.Failed(state.Group, due, state.Wall, state.Wall));
        foreach (Job job in error.Code == ErrorCode.None ? jobs : [])
        {
            state.Tracer.Failed(TraceStep.Moved, RunOf(job), "retried on request", TimeSpan.Zero);
        }

        return error;
    }

    private async Task<Error> CancelAsync(JobCommand command, List<Job> jobs, List<MessageRun> stopped, GroupCursor cursor)
    {
        List<FailedMessages> marks =
        [
            .. from run in stopped
            let failure = cursor.FailureOf(run.First)
            where failure?.Kind != FailureKind.Cancelled
            select new FailedMessages(run.First, run.End, failure?.Failures ?? 0, UnixMillis.None) { Kind = FailureKind.Cancelled },
        ];
        Error error = marks.Count == 0 ? default : await AppendAsync(CursorRecords.Failed(state.Group, marks, state.Wall, state.Wall));
        if (error.Code != ErrorCode.None || jobs.Count == 0)
        {
            return error;
        }

        error = await AppendAsync(
            CursorRecords.Ended(state.Group, RangesOf(jobs.Select(static job => job.Offset)), OutcomeKind.Cancelled, state.Wall)
        );
        foreach (Job job in error.Code == ErrorCode.None ? jobs : [])
        {
            Trace(command, RunOf(job));
        }

        return error;
    }

    private async Task<Error> DeadLetterAsync(PendingChange claim, JobCommand command, List<Job> jobs)
    {
        Error[] errors = new Error[jobs.Count];
        await TaskWaiting.AllAsync(jobs.Select(async (job, i) => errors[i] = await DeadLetterAsync(claim, command, job)));

        // The response to a commit can arrive before its marker.
        long started = services.Time.GetTimestamp();
        for (
            TimeSpan left = PendingChanges.MaxWait;
            left.TotalMilliseconds >= 1;
            left = PendingChanges.MaxWait - services.Time.GetElapsedTime(started)
        )
        {
            Offset committed = partition.HighWatermark;
            if (await IsOpenAsync(claim) is not { IsOk: true, Value: true } || partition.LeadingEpoch != state.Leadership)
            {
                break;
            }

            await partition.WaitForCommitAsync(committed, left, CancellationToken.None);
        }

        return Array.Find(errors, static error => error.Code != ErrorCode.None);
    }

    private async Task<Error> DeadLetterAsync(PendingChange claim, JobCommand command, Job job)
    {
        string reason = job.Error is null ? command.Reason! : $"{command.Reason}; last error: {job.Error}";
        MessageRun run = RunOf(job);
        Error error = await services.DeadLetters.MoveAsync(partition, new DeadLetterRun(run, command.GroupName, reason, SettleAsync));
        if (error.Code == ErrorCode.None)
        {
            services.Metrics.DeadLetters(1);
            activity.DeadLettered(1);
            state.Tracer.Failed(TraceStep.DeadLettered, run, reason);
        }

        return error;

        async ValueTask<Error> SettleAsync(ProducerIdentity transaction, IReadOnlyList<RangeOutcome> outcomes)
        {
            SharedBuffer settled = CursorRecords.Settled(state.Group, RangesOf([job.Offset]), state.Wall, outcomes);
            Error stored = await AppendAsync(TransactionRecords.Enlisted(transaction.Id, transaction.Epoch, settled));
            lock (gate)
            {
                claim.Transactions = [.. claim.Transactions.Union([transaction])];

                // A successor that was loaded before the append does not know the claim, and may have leased the job.
                return isAbandoned && stored.Code == ErrorCode.None ? Reloaded : stored;
            }
        }
    }

    private static MessageRun RunOf(Job job) => new(job.Offset, 1, new DeliveryAttempts(job.Attempts, job.Attempts));

    private void Trace(JobCommand command, in MessageRun cancelled) => state.Tracer.Failed(TraceStep.Discarded, cancelled, command.Reason);

    /// <summary>Makes retried jobs due, and lets polls pass the settled ones that would block their keys until their backoff ends.</summary>
    private void EndBackoffs(JobCommand command, IReadOnlyList<Offset> messages, JobSnapshot before)
    {
        ObsoleteOffsets ended = new();
        bool hasAny = false;
        lock (gate)
        {
            foreach (Offset message in messages.Order())
            {
                Job job = before.Describe(message);
                bool isDue =
                    command.Action == JobAction.Retry
                    && !job.NextRun.IsNone
                    && (job.NextRun <= state.Wall || command.WhyNot(job, state.Wall) is null);
                if (isDue || (state.Leases.IsOrdered && Marks.AreSettled(message, message.Next)))
                {
                    ended.Add(message, message.Next);
                    hasAny = true;
                }
            }

            if (hasAny)
            {
                state.Leases.EndBackoffs(ended);
            }

            state.Wake();
        }
    }

    private async Task ResolveAsync()
    {
        Offset[] ended;
        PendingChange[] claims;
        lock (gate)
        {
            JobSnapshot? now = Marks.Cancelling.Count > 0 ? Snapshot(GroupCursor.At(Offset.Zero), hasParked: false, []) : null;
            claims = [.. state.Pending.Of(ChangeKinds.Claimed).Where(static claim => claim.IsStored)];
            ended = [.. Marks.Cancelling.Where(message => now!.RunningAt(message) is null)];
        }

        await TaskWaiting.AllAsync(claims.Select(ReleaseAsync));
        if (ended.Length == 0 || await ReadCursorAsync() is not { IsOk: true, Value.Cursor: var cursor })
        {
            return;
        }

        List<OffsetRange> unsettled = RangesOf(ended.Where(message => !cursor.IsSettled(message)));
        Error error =
            unsettled.Count == 0
                ? default
                : await AppendAsync(CursorRecords.Ended(state.Group, unsettled, OutcomeKind.Cancelled, state.Wall));
        if (error.Code == ErrorCode.None && (await AdoptAsync()).Code == ErrorCode.None)
        {
            lock (gate)
            {
                Marks.Forget(ended);
            }
        }
    }

    private Task<bool> AwaitAsync(Func<Task?> attempt) =>
        PendingChanges.AwaitAsync(
            () =>
            {
                lock (gate)
                {
                    return attempt();
                }
            },
            PendingChanges.MaxWait,
            services.Time
        );

    private Task? TryClaim(PendingChange claim)
    {
        state.Marks = Marks;
        Task? busy = state.Pending.Overlaps(ChangeKinds.Claimed, claim.Runs);
        if (busy is null)
        {
            state.Pending.Begin(claim);
        }

        return busy;
    }

    /// <summary>Ends a claim once polls can see the outcome of its transactions. Until then, each tick tries again.</summary>
    private async Task ReleaseAsync(PendingChange claim)
    {
        bool hasEnded =
            claim.Transactions.Length == 0
            || (await IsOpenAsync(claim) is { IsOk: true, Value: false } && (await AdoptAsync()).Code == ErrorCode.None);
        lock (gate)
        {
            claim.IsStored = true;
            if (hasEnded)
            {
                state.Pending.End(claim);
            }

            if (hasEnded && state.Leases.IsOrdered)
            {
                ObsoleteOffsets settled = new();
                claim.Runs.ForEach(run => settled.Add(run.First, Marks.AreSettled(run.First, run.End) ? run.End : run.First));
                state.Leases.EndBackoffs(settled);
                state.Wake();
            }
        }
    }

    private Task<Result<bool>> IsOpenAsync(PendingChange claim) =>
        partition.InspectAsync(stored => Array.Exists(claim.Transactions, one => stored.Transactions.IsOpen(one.Id, one.Epoch)));

    /// <summary>Lets polls see the current settlements, once they are committed.</summary>
    private async Task<Error> AdoptAsync()
    {
        if (!(await ReadCursorAsync()).TryGet(out (GroupCursor Cursor, Offset End) read, out Error error))
        {
            return error;
        }

        error = await partition.ConfirmStateAsync(state.Leadership);
        lock (gate)
        {
            if (error.Code == ErrorCode.None)
            {
                Marks.Adopt(read.Cursor, read.End);
            }

            return isAbandoned && error.Code == ErrorCode.None ? Reloaded : error;
        }
    }

    private async Task<Result<(GroupCursor Cursor, Offset End)>> ReadCursorAsync() =>
        await partition.InspectAsync(stored =>
            (stored.Cursors.TryGet(state.Group, out GroupCursor? cursor) ? cursor : null, partition.LogEnd)
        ) switch
        {
            { IsOk: false } failed => failed.Error,
            { Value: ({ } cursor, Offset end) } => (cursor, end),
            _ => new Error(ErrorCode.UnknownGroup, "the group has been deleted"),
        };

    private async ValueTask<Error> AppendAsync(SharedBuffer record) => (await partition.AppendStateAsync(record, state.Leadership)).Error;
}
