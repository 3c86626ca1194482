using GoQueue.Broker.Cursors;
using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.Actions;
using GoQueue.Broker.Delivery.Backlogs;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Transactions;

namespace GoQueue.Broker.Jobs;

/// <summary>Counts, lists and changes a group's jobs in the partitions that this node leads (ADR 0087).</summary>
internal sealed class JobTable(DeliveryTable deliveries, DeliveryServices services, DelayedJobs delayed)
{
    /// <summary>Bounds the log that one request scans.</summary>
    public const int MaxScanBytes = 4 << 20;

    /// <summary>Bounds the log that a count scans. The console repeats counts for every partition.</summary>
    private const int MaxCountBytes = 1 << 20;

    /// <summary>How long a request waits for the transactions that hold its jobs. The response to a commit can precede its marker.</summary>
    private static readonly TimeSpan TransactionWait = TimeSpan.FromSeconds(1);

    private static readonly Error NotCommitted = new(
        ErrorCode.OffsetNotAvailable,
        "the message belongs to an open transaction; retry when the transaction has ended"
    );

    private static readonly Error AfterTransaction = new(
        ErrorCode.OffsetNotAvailable,
        "an earlier transaction in the partition is open; cancel the job, or retry when the transaction has ended"
    );

    private readonly JobResolver resolver = new(services.Time);

    public void AddOperations(OperationTable operations)
    {
        JobWaits.AddOperation(operations, services.Time);
        operations.Add(OperationKind.CountJobs, call =>
            JobQuery.Read(call.Body) is { } query
                ? RespondAsync(call.Partition, query.Group, () => CountAsync(call.Partition, query))
                : call.RejectAsync()
        );
        operations.Add(OperationKind.ListJobs, call =>
            JobQuery.Read(call.Body) is { } query
                ? RespondAsync(call.Partition, query.Group, () => ListAsync(call.Partition, query))
                : call.RejectAsync()
        );
        operations.Add(OperationKind.ChangeJobs, call =>
            JobOperation.Read(call.Body) is { } operation
                ? RespondAsync(call.Partition, operation.Group, () => ChangeAsync(call.Partition, operation), operation.IsChange)
                : call.RejectAsync()
        );
    }

    /// <summary>Responds once the reported state is committed, and only if no other leader may have changed it.</summary>
    private async ValueTask<OperationReply> RespondAsync(
        PartitionLoop partition,
        GroupId group,
        Func<Task<OperationReply>> respond,
        bool isChange = false
    )
    {
        LeaderEpoch leadership = partition.LeadingEpoch;
        Error error = (group == default ? null : await services.LearnAsync(group)) ?? await partition.ConfirmStateAsync(leadership);
        if (error.Code != ErrorCode.None)
        {
            return OperationReply.Refused(error);
        }

        OperationReply reply = await respond();
        error = reply.Error.Code == ErrorCode.None ? await partition.ConfirmStateAsync(leadership) : reply.Error;
        return error.Code == ErrorCode.None
            ? reply
            : OperationReply.Refused(isChange && reply.Error.Code == ErrorCode.None ? JobCommand.Interrupted : error);
    }

    private async Task<OperationReply> CountAsync(PartitionLoop partition, JobQuery query)
    {
        JobReader reader = ReaderOf(partition, query);
        if (query.Selection.State == JobState.Dead)
        {
            long dead = 0;
            return (await new DeadJobScan(partition, query, reader, services.Image).ScanAsync((_, in _, _) => ++dead > 0)).TryGet(
                out Offset rest,
                out Error failed
            )
                ? JobQuery.Reply(JobCounts.Zero with { Dead = dead, HasMoreDead = !rest.IsNone }, 0, isThrottled: false)
                : OperationReply.Refused(failed);
        }

        if (
            !(await SnapshotAsync(partition, query.Group, hasLimits: true)).TryGet(
                out (JobSnapshot Jobs, long Backlog) found,
                out Error error
            )
            || !(await delayed.CountAsync(partition, found.Jobs.Cursor, reader)).TryGet(
                out (long Count, bool IsEstimate) scheduled,
                out error
            )
        )
        {
            return OperationReply.Refused(error);
        }

        // Messages beyond the retention period count as waiting, and the caller subtracts them with the other expired messages.
        Offset live = await RetentionPeriod.FindEndAsync(partition, reader.Policy, found.Jobs.Cursor.Start, UnixMillis.From(services.Time));
        JobSnapshot jobs = found.Jobs with { Start = Offset.Max(found.Jobs.Start, live) };
        FailureCounts failures = jobs.CountFailures();
        long running = jobs.Running.Sum(one =>
            jobs.Cursor.CountUnsettledOffsets(one.Range with { First = Offset.Max(one.Range.First, live) })
        );
        long parked = jobs.CountParked();
        long waiting = Math.Max(0, found.Backlog - running - failures.Failed - failures.Snoozed - failures.Cancelled - parked);
        JobCounts counts = new(waiting, running, failures.Failed, failures.Snoozed + scheduled.Count, parked, 0)
        {
            IsEstimate = scheduled.IsEstimate,
        };
        bool checksFailed = query.Selection.State == JobState.Retrying;
        if (!checksFailed && !await NeedsScanAsync(partition, jobs))
        {
            return JobQuery.Reply(counts, found.Backlog, jobs.IsThrottled);
        }

        long[] byState = new long[(int)JobState.Skipped + 1];
        Func<Offset, Offset> next = checksFailed ? jobs.Cursor.SkipSettled : jobs.NextReady;
        Result<Offset> unscanned = await reader.ScanAsync(Offset.Zero, next, MaxCountBytes, (in record, in _) =>
            ++byState[(int)jobs.Describe(record).State] > 0
        );
        (long ready, long throttled) = (byState[(int)JobState.Waiting], byState[(int)JobState.Throttled]);
        if (unscanned is { IsOk: true, Value.IsNone: true })
        {
            (long retrying, long snoozed) = (byState[(int)JobState.Retrying], byState[(int)JobState.Delayed]);
            counts = checksFailed ? counts with { Retrying = retrying, Delayed = snoozed + scheduled.Count } : counts;
            return JobQuery.Reply(counts with { Waiting = ready, Throttled = throttled }, 0, isThrottled: false);
        }

        throttled = Math.Max(throttled, parked);
        counts = counts with { Waiting = Math.Max(ready, waiting + parked - throttled), Throttled = throttled, IsEstimate = true };
        return JobQuery.Reply(counts, found.Backlog, jobs.IsThrottled);
    }

    /// <summary>
    /// Returns whether the backlog alone cannot tell the waiting and the throttled jobs. That is so with per-key limits, with messages after
    /// an open transaction, with committed transactions, which may be redrives for other groups, and with the gaps of unique duplicates.
    /// </summary>
    private static async Task<bool> NeedsScanAsync(PartitionLoop partition, JobSnapshot jobs) =>
        jobs.KeyLimits is not null
        || partition.StableEnd < partition.HighWatermark
        || await partition.InspectAsync(state =>
            Offset.Max(state.Transactions.EndOfCommitted, state.Jobs.EndOfGaps) is var end
            && new GroupBacklog(state, jobs.Cursor).First(partition.LogStart, end) < end
        )
            is not { IsOk: true, Value: false };

    private async Task<OperationReply> ListAsync(PartitionLoop partition, JobQuery query)
    {
        JobReader reader = ReaderOf(partition, query);
        JobPageBuilder page = new(query, reader);
        JobState state = query.Selection.State;
        if (state > JobState.Dead)
        {
            return await new EndedJobs(partition, query.Group, reader, services).ListAsync(query);
        }

        if (query.Selection is { State: JobState.Dead, IsNewestFirst: true })
        {
            return await new DeadJobScan(partition, query, reader, services.Image).ListNewestAsync();
        }

        JobSnapshot? jobs = null;
        if (state != JobState.Dead)
        {
            Result<(JobSnapshot Jobs, long)> found = await SnapshotAsync(
                partition,
                query.Group,
                hasLimits: state is JobState.Waiting or JobState.Throttled
            );
            if (!found.IsOk)
            {
                return OperationReply.Refused(found.Error);
            }

            jobs = found.Value.Jobs;
        }

        Result<Offset> scanned =
            jobs is null ? await new DeadJobScan(partition, query, reader, services.Image).ScanAsync(page.Offer)
            : !query.From.DueAt.IsNone || (state == JobState.Waiting && jobs.IsThrottled && !query.IgnoresLimits) ? Offset.None
            : state == JobState.Waiting
            || (state == JobState.Throttled && (jobs.IsThrottled || jobs.KeyLimits is not null || query.IgnoresLimits))
                ? await reader.ScanAsync(query.From.Offset, jobs.NextReady, MaxScanBytes, (in record, in batch) =>
                    page.Offer(jobs.Describe(record), record, batch.Lane)
                )
            : await ListCandidatesAsync(jobs, query, reader, page);
        if (!scanned.TryGet(out Offset rest, out Error error))
        {
            return OperationReply.Refused(error);
        }

        if (!rest.IsNone || state != JobState.Delayed)
        {
            return JobQuery.Reply(page.Jobs, rest.IsNone ? null : JobPosition.At(rest));
        }

        return (await delayed.ListAsync(partition, jobs!.Cursor, reader, query, page)).TryGet(out JobPosition? next, out error)
            ? JobQuery.Reply(page.Jobs, next)
            : OperationReply.Refused(error);
    }

    /// <summary>Lists jobs whose offsets the leader has in memory, so that the cost does not depend on their number.</summary>
    private static async Task<Result<Offset>> ListCandidatesAsync(JobSnapshot jobs, JobQuery query, JobReader reader, JobPageBuilder page)
    {
        JobSelection selection = query.Selection;
        int count = selection.ReadsMessages ? JobSelection.MaxPage : selection.MaxJobs;
        List<Offset> offsets =
        [
            .. jobs.Candidates(selection.State, query.From.Offset, selection.ErrorText)
                .Where(offset => page.Matches(jobs.Describe(offset)))
                .Take(count + 1),
        ];
        Offset rest = offsets.Count > count ? offsets[count] : Offset.None;
        offsets.Remove(rest);
        Result<Offset> read = await reader.ReadAsync(offsets, (in record, in batch) =>
            page.Offer(jobs.Describe(record.Offset), record, batch.Lane)
        );
        rest = read is { IsOk: true, Value.IsNone: false } ? read.Value : rest;
        if (selection is { State: JobState.Running, ReadsMessages: false })
        {
            // A job keeps running after its message has expired or was compacted.
            HashSet<Offset> listed = [.. page.Jobs.Select(static job => job.Offset)];
            page.Jobs.AddRange(
                offsets.Where(offset => (rest.IsNone || offset < rest) && !listed.Contains(offset)).Select(offset => jobs.Describe(offset))
            );
            page.Jobs.Sort(static (one, other) => one.Offset.CompareTo(other.Offset));
        }

        return read.IsOk ? rest : read;
    }

    private async Task<OperationReply> ChangeAsync(PartitionLoop partition, JobOperation operation)
    {
        LeaderEpoch leadership = partition.LeadingEpoch;
        JobCommand command = operation.Command;
        JobReader reader = new(partition, operation.Group, services);
        if (
            !(await resolver.ResolveAsync(partition, operation, some => DescribeAsync(partition, operation, reader, some))).TryGet(
                out ResolvedJobs? resolved,
                out Error error
            )
        )
        {
            return OperationReply.Refused(error);
        }

        List<Offset> offsets = [.. resolved.Targets.Select(static target => target.Offset).Distinct().Order()];
        Result<DescribedJobs> described = await DescribeAsync(partition, operation, reader, offsets);
        if (described.IsOk && Blocked(partition, operation, described.Value).Count > 0)
        {
            await AwaitTransactionsAsync(partition, leadership);
            described = await DescribeAsync(partition, operation, reader, offsets);
        }

        if (!described.TryGet(out DescribedJobs? found, out error))
        {
            return OperationReply.Refused(error);
        }

        if (resolved.Delayed.Exists(offset => !found.Jobs[offset].IsScheduled && !found.Uncommitted.Contains(offset)))
        {
            return OperationReply.Refused(JobResolver.BecameDue);
        }

        UnixMillis now = UnixMillis.From(services.Time);
        Dictionary<Offset, Error> blocked = Blocked(partition, operation, found);
        Dictionary<Offset, Job> jobs = found.Jobs.Where(one => !blocked.ContainsKey(one.Key)).ToDictionary();
        Dictionary<Offset, string?> details = jobs.ToDictionary(static one => one.Key, one => command.WhyNot(one.Value, now));
        if (operation.IsChange && jobs.Count > 0)
        {
            error = await ApplyAsync(partition, leadership, operation, reader, jobs, details);
            if (error.Code != ErrorCode.None || !(await DescribeAsync(partition, operation, reader, offsets)).TryGet(out found, out _))
            {
                return OperationReply.Refused(error.Code == ErrorCode.None ? JobCommand.Interrupted : error);
            }
        }

        // A job that is named twice is changed once.
        HashSet<Offset> changed = [.. jobs.Keys.Where(offset => command.Action != JobAction.None && details[offset] is null)];
        List<(int Index, JobResult Result)> results = [];
        foreach ((int index, Offset offset) in resolved.Targets)
        {
            Job job = found.Jobs[offset];
            if (resolved.Tokens.TryGetValue(offset, out long token))
            {
                job = job with { RunId = reader.RunIdOf(token) };
            }

            results.Add(
                (
                    index,
                    blocked.TryGetValue(offset, out error)
                        ? JobOutcomes.Failed(job, error)
                        : ResultOf(operation, job, changed.Remove(offset), details[offset])
                )
            );
        }

        return JobOperation.Reply([.. results, .. resolved.Results]);
    }

    private static JobResult ResultOf(JobOperation operation, Job job, bool isChanged, string? detail) =>
        (operation.Command.Action, job.State, isChanged) switch
        {
            (JobAction.None, _, _) => new(job, false, null),

            // The job runs again if the transaction aborts or fails it, so the caller must not take it for stopped.
            (JobAction.Cancel, _, false) when detail == JobCommand.InTransaction && !operation.IsDryRun => JobOutcomes.Failed(
                job,
                new Error(ErrorCode.OffsetNotAvailable, detail)
            ),

            // A full history drops the outcome of an old offset immediately, and a delayed message may be due by now.
            (JobAction.Cancel, JobState.Settled or JobState.Unknown, true) => new(job with { State = JobState.Cancelled }, true, null),

            // The transaction has committed, even if its marker has not arrived yet.
            (JobAction.DeadLetter, not JobState.Dead, true) when !operation.IsDryRun => new(
                new Job(job.Partition, job.Offset, JobState.Dead) { MaxAttempts = job.MaxAttempts, RunId = job.RunId },
                true,
                null
            ),
            _ => new(job, isChanged, detail),
        };

    /// <summary>Returns the jobs for which the request must wait until a transaction has ended.</summary>
    private Dictionary<Offset, Error> Blocked(PartitionLoop partition, JobOperation operation, DescribedJobs found)
    {
        Dictionary<Offset, Error> blocked = found.Uncommitted.ToDictionary(static offset => offset, static _ => NotCommitted);
        Offset stableEnd = new GroupView(partition, operation.Group, services).StableEnd;
        bool copies = operation is { Command.Action: JobAction.DeadLetter, IsDryRun: false };
        foreach (
            Job job in found.Jobs.Values.Where(job => copies && job.Offset >= stableEnd && !job.IsScheduled && JobOutcomes.IsPending(job))
        )
        {
            blocked[job.Offset] = AfterTransaction;
        }

        return blocked;
    }

    /// <summary>Waits briefly for the end of the transactions that are open now.</summary>
    private async Task AwaitTransactionsAsync(PartitionLoop partition, LeaderEpoch leadership)
    {
        long started = services.Time.GetTimestamp();
        Result<OpenTransaction[]> open = await partition.InspectAsync(static state => state.Transactions.Open.ToArray());
        while (
            open is { IsOk: true, Value: [_, ..] known }
            && partition.LeadingEpoch == leadership
            && services.Time.GetElapsedTime(started) < TransactionWait
        )
        {
            await Task.Delay(TransactionWait / 50, services.Time, CancellationToken.None);
            open = await partition.InspectAsync(state => Array.FindAll(known, one => state.Transactions.IsOpen(one.Producer, one.Epoch)));
        }

        await partition.ConfirmStateAsync(leadership); // commits the markers; the caller checks the leadership again
    }

    /// <param name="details">Why each job is not changed. Updated to what has really happened.</param>
    private async Task<Error> ApplyAsync(
        PartitionLoop partition,
        LeaderEpoch leadership,
        JobOperation operation,
        JobReader reader,
        Dictionary<Offset, Job> jobs,
        Dictionary<Offset, string?> details
    )
    {
        if (
            !(await deliveries.OpenForJobsAsync(partition, operation.Group, StartOf(partition, operation.Group))).TryGet(
                out GroupDelivery? delivery,
                out Error error
            )
        )
        {
            return error;
        }

        Offset[] scheduled = [.. jobs.Values.Where(job => job.IsScheduled && details[job.Offset] is null).Select(static job => job.Offset)];
        if (scheduled.Length > 0)
        {
            if (
                !(await delayed.CancelAsync(partition, leadership, operation.Group, reader, scheduled)).TryGet(
                    out Offset[]? cancelled,
                    out error
                )
            )
            {
                return error;
            }

            services.Metrics.JobsChanged(JobAction.Cancel, cancelled.Length);
            if (cancelled.Length < scheduled.Length && operation.Ids.Count > 0)
            {
                return JobResolver.BecameDue;
            }

            foreach (Offset missed in scheduled.Except(cancelled))
            {
                details[missed] = "the delayed message is no longer pending at this offset";
            }
        }

        // Settled jobs are included, so that a retry completes a request that failed after its append.
        Result<(GroupCursor? Cursor, RunningJobs[] Unrestored)> read = await partition.InspectAsync(state =>
            (state.Cursors.TryGet(operation.Group, out GroupCursor? found) ? found : null, UnrestoredOf(state, operation.Group, delivery))
        );
        if (!read.IsOk)
        {
            return read.Error;
        }

        (GroupCursor? cursor, RunningJobs[] unrestored) = read.Value;
        Offset[] stored =
        [
            .. jobs
                .Values.Where(job =>
                    !job.IsScheduled
                    && job.State != JobState.Unknown
                    && (job.State is not (JobState.Finished or JobState.Skipped) || cursor?.IsSettled(job.Offset) is true)
                )
                .Select(static job => job.Offset),
        ];
        if (stored.Length == 0)
        {
            return default;
        }

        if (
            !(await delivery.Jobs.ApplyAsync(operation.Command, stored, unrestored)).TryGet(
                out Dictionary<Offset, string?>? applied,
                out error
            )
        )
        {
            return error;
        }

        foreach ((Offset offset, string? detail) in applied)
        {
            details[offset] = detail;
        }

        return default;
    }

    /// <summary>Describes the job at each offset. A message that the group would not receive has finished, unless it is running.</summary>
    private async Task<Result<DescribedJobs>> DescribeAsync(
        PartitionLoop partition,
        JobOperation operation,
        JobReader reader,
        List<Offset> offsets
    )
    {
        Dictionary<Offset, Job> jobs = [];
        if (offsets.Count == 0)
        {
            return new DescribedJobs(jobs, []);
        }

        if (!(await SnapshotAsync(partition, operation.Group, hasLimits: true)).TryGet(out (JobSnapshot Jobs, long) found, out Error error))
        {
            return error;
        }

        bool hasMessages = operation.Command.Action == JobAction.None;
        Offset end = partition.HighWatermark;
        Result<Offset> read = await reader.ReadAsync(offsets, (in record, in batch) =>
            jobs.TryAdd(record.Offset, reader.Complete(found.Jobs.Describe(record), record, batch.Lane, hasMessages))
        );
        Offset[] missing = [.. offsets.Where(offset => !jobs.ContainsKey(offset))];
        if (
            !read.TryGet(out _, out error)
            || !(await partition.InspectAsync(state => Classify(state, missing))).TryGet(
                out (HashSet<Offset> Hidden, Offset[] Enlisted) others,
                out error
            )
            || !(await delayed.FindAsync(partition, operation.Group, reader, missing, hasMessages)).TryGet(
                out Dictionary<Offset, Job>? pending,
                out error
            )
        )
        {
            return error;
        }

        HashSet<Offset> uncommitted = [.. reader.Uncommitted.Concat(others.Enlisted).Where(offset => !pending.ContainsKey(offset))];
        foreach (Offset offset in missing)
        {
            Job job = found.Jobs.Describe(offset);
            bool isNoMessage =
                offset >= end || reader.StateRecords.Contains(offset) || others.Hidden.Contains(offset) || uncommitted.Contains(offset);
            jobs[offset] = pending.GetValueOrDefault(offset)
                ?? (
                    isNoMessage ? new Job(job.Partition, offset, JobState.Unknown)
                    : job.State == JobState.Running || !JobOutcomes.IsPending(job) ? job
                    : new Job(job.Partition, offset, JobState.Finished)
                );
        }

        error =
            partition.Topic.JobHistoryMillis > 0
                ? await new EndedJobs(partition, operation.Group, reader, services).CompleteAsync(jobs, found.Jobs.Cursor, hasMessages)
                : default;
        return error.Code == ErrorCode.None ? new DescribedJobs(jobs, uncommitted) : error;
    }

    /// <summary>Returns the offsets of state records and aborted messages, and those of the delayed messages of open transactions.</summary>
    private static (HashSet<Offset> Hidden, Offset[] Enlisted) Classify(PartitionState state, Offset[] offsets) =>
        (
            [.. offsets.Where(offset => state.Cursors.HasNoMessages(offset, offset.Next) && !state.Cursors.Released.Contains(offset))],
            [
                .. state
                    .Transactions.Open.SelectMany(static open => open.Records)
                    .Where(static one => one.IsDelayedMessage)
                    .Select(static one => one.Offset)
                    .Intersect(offsets),
            ]
        );

    /// <param name="hasLimits">Whether to tell waiting jobs from throttled ones, which can take a call to the coordinator.</param>
    private async Task<Result<(JobSnapshot Jobs, long Backlog)>> SnapshotAsync(PartitionLoop partition, GroupId group, bool hasLimits)
    {
        Result<GroupDelivery> opened = await deliveries.OpenForJobsAsync(partition, group, null);
        if (!opened.IsOk && opened.Error.Code != ErrorCode.UnknownGroup)
        {
            return opened.Error;
        }

        DeliveryLimit limit = hasLimits ? await deliveries.LimitOfAsync(partition.Partition, group) : DeliveryLimit.None;
        Offset end = new GroupView(partition, group, services).StableEnd;
        GroupCursor unread = GroupCursor.At(StartOf(partition, group) == GroupStart.Latest ? end : partition.LogStart);
        GroupDelivery? delivery = opened.IsOk ? opened.Value : null;
        Result<(GroupCursor Cursor, long Backlog, RunningJobs[] Unrestored)> read = await partition.InspectAsync(state =>
        {
            GroupCursor cursor = state.Cursors.TryGet(group, out GroupCursor? found) ? found : unread;
            return (cursor, new GroupBacklog(state, cursor).Count(partition.LogStart, end), UnrestoredOf(state, group, delivery));
        });
        if (!read.IsOk)
        {
            return read.Error;
        }

        Func<long, Offset, DeliveryLimit>? keyLimits =
            hasLimits && services.SettingsOf(group).HasKeyLimits() ? delivery?.Limiter.KeyLimits() : null;
        JobSnapshot jobs = delivery?.Jobs.Snapshot(read.Value.Cursor, hasLimits, read.Value.Unrestored)
            ?? new(partition.Partition, read.Value.Cursor, partition.LogStart);
        return (jobs with { Limit = limit, KeyLimits = keyLimits }, read.Value.Backlog);
    }

    private RunningJobs[] UnrestoredOf(PartitionState state, GroupId group, GroupDelivery? delivery) =>
        delivery is { Before.Count: > 0 } ? UnrestoredJobs.Of(state, group, services) : [];

    private GroupStart StartOf(PartitionLoop partition, GroupId group) =>
        services.Image.TryGetGroup(group, out GroupImage? image)
            ? GroupPosition.StartOf(image, services.Image, partition.Partition)
            : GroupStart.Earliest;

    /// <summary>A redrive does not pass open transactions, so neither does the list of dead jobs.</summary>
    private JobReader ReaderOf(PartitionLoop partition, JobQuery query) =>
        new(partition, query.Group, services) { PassesTransactions = query.Selection.State != JobState.Dead };
}
