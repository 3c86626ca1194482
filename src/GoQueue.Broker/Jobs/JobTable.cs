using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.Actions;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Positions;
using GoQueue.Broker.Redriving;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Text;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Jobs;

/// <summary>Counts, lists and changes a group's jobs in the partitions that this node leads (ADR 0087).</summary>
internal sealed class JobTable(DeliveryTable deliveries, DeliveryServices services, DelayedJobs delayed)
{
    /// <summary>Bounds the log that one request scans.</summary>
    private const int MaxScanBytes = 4 << 20;

    /// <summary>Bounds the search for a delayed message that has become due.</summary>
    private const int MaxSearchBytes = 256 << 20;

    public void AddOperations(OperationTable operations)
    {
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
                ? RespondAsync(call.Partition, operation.Group, () => ChangeAsync(call.Partition, operation))
                : call.RejectAsync()
        );
    }

    /// <summary>Responds once the reported state is committed, and only if no other leader may have changed it.</summary>
    private async ValueTask<OperationReply> RespondAsync(PartitionLoop partition, GroupId group, Func<Task<OperationReply>> respond)
    {
        LeaderEpoch leadership = partition.LeadingEpoch;
        Error error = (group == default ? null : await services.LearnAsync(group)) ?? await partition.ConfirmStateAsync(leadership);
        if (error.Code != ErrorCode.None)
        {
            return OperationReply.Refused(error);
        }

        OperationReply reply = await respond();
        error = reply.Error.Code == ErrorCode.None ? await partition.ConfirmStateAsync(leadership) : reply.Error;
        return error.Code == ErrorCode.None ? reply : OperationReply.Refused(error);
    }

    private async Task<OperationReply> CountAsync(PartitionLoop partition, JobQuery query)
    {
        JobReader reader = ReaderOf(partition, query.Group);
        if (query.Selection.State == JobState.Dead)
        {
            long dead = 0;
            return (await ScanDeadAsync(partition, query, reader, (_, in _, _) => ++dead > 0)).TryGet(out Offset rest, out Error failed)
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

        JobSnapshot jobs = found.Jobs;
        FailureCounts failures = jobs.CountFailures();
        long running = jobs.Running.Sum(one => jobs.Cursor.CountUnsettledOffsets(one.Range));
        long parked = jobs.CountParked();
        long waiting = Math.Max(0, found.Backlog - running - failures.Failed - failures.Snoozed - failures.Cancelled - parked);
        JobCounts counts = new(waiting, running, failures.Failed, failures.Snoozed + scheduled.Count, parked, 0)
        {
            IsEstimate = scheduled.IsEstimate,
        };
        return JobQuery.Reply(counts, found.Backlog, jobs.IsThrottled);
    }

    private async Task<OperationReply> ListAsync(PartitionLoop partition, JobQuery query)
    {
        JobReader reader = ReaderOf(partition, query.Group);
        JobPageBuilder page = new(query, reader);
        JobState state = query.Selection.State;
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
            jobs is null ? await ScanDeadAsync(partition, query, reader, page.Offer)
            : !query.From.DueAt.IsNone || (state == JobState.Waiting && jobs.IsThrottled) ? Offset.None
            : state == JobState.Waiting || (state == JobState.Throttled && jobs.IsThrottled)
                ? await reader.ScanAsync(query.From.Offset, jobs.NextReady, MaxScanBytes, (in record, in batch) =>
                    page.Offer(jobs.Describe(record.Offset), record, batch.Lane)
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
        int count = selection.Key is null ? selection.MaxJobs : JobSelection.MaxPage;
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
        if (selection is { State: JobState.Running, Key: null })
        {
            // A job keeps running after its message has expired or was compacted.
            HashSet<Offset> listed = [.. page.Jobs.Select(static job => job.Offset)];
            page.Jobs.AddRange(offsets.Where(offset => (rest.IsNone || offset < rest) && !listed.Contains(offset)).Select(jobs.Describe));
            page.Jobs.Sort(static (one, other) => one.Offset.CompareTo(other.Offset));
        }

        return read.IsOk ? rest : read;
    }

    /// <summary>Visits the pending messages of a dead-letter topic that one group has failed in one topic.</summary>
    private async Task<Result<Offset>> ScanDeadAsync(PartitionLoop partition, JobQuery query, JobReader reader, DeadJobVisitor visit)
    {
        Result<GroupCursor> redriven = await partition.InspectAsync(state =>
            state.Cursors.TryGet(query.Group, out GroupCursor? cursor) ? cursor : GroupCursor.At(Offset.Zero)
        );
        if (!redriven.IsOk)
        {
            return redriven.Error;
        }

        string source = TenantName.Unqualified(services.Image.NameOf(query.Source));
        string group = TenantName.Unqualified(query.SourceGroup ?? string.Empty);
        return await reader.ScanAsync(query.From.Offset, redriven.Value.SkipSettled, MaxScanBytes, (in record, in batch) =>
        {
            DeadLetterHeaders headers = DeadLetterHeaders.Of(record);
            if (
                headers is not { SourceOffset: { } offset, Source: { } named }
                || TenantName.Unqualified(named) != source
                || TenantName.Unqualified(headers.Group) != group
            )
            {
                return true;
            }

            Job job = new(new TopicPartition(query.Source, new PartitionIndex(headers.SourcePartition)), offset, JobState.Dead)
            {
                Attempts = DeadLetterHeaders.AttemptsOf(record),
                Error = BoundedText.Cut(headers.Reason, FailedMessages.MaxErrorLength),
                DeadLetter = (partition.Partition, record.Offset),
            };
            return visit(job, record, batch.Lane);
        });
    }

    private async Task<OperationReply> ChangeAsync(PartitionLoop partition, JobOperation operation)
    {
        LeaderEpoch leadership = partition.LeadingEpoch;
        JobCommand command = operation.Command;
        JobReader reader = ReaderOf(partition, operation.Group);
        if (!(await ResolveAsync(partition, operation, reader)).TryGet(out List<(int Index, Offset Offset)>? targets, out Error error))
        {
            return OperationReply.Refused(error);
        }

        List<Offset> offsets = [.. targets.Select(static target => target.Offset).Distinct().Order()];
        if (!(await DescribeAsync(partition, operation, reader, offsets)).TryGet(out Dictionary<Offset, Job>? jobs, out error))
        {
            return OperationReply.Refused(error);
        }

        UnixMillis now = UnixMillis.From(services.Time);
        Dictionary<Offset, string?> details = jobs.ToDictionary(static one => one.Key, one => command.WhyNot(one.Value, now));
        if (command.Action != JobAction.None && !operation.IsDryRun && jobs.Count > 0)
        {
            error = await ApplyAsync(partition, leadership, operation, reader, jobs, details);
            if (error.Code != ErrorCode.None || !(await DescribeAsync(partition, operation, reader, offsets)).TryGet(out jobs, out error))
            {
                return OperationReply.Refused(error);
            }
        }

        // A job that is named twice is changed once.
        HashSet<Offset> changed = [.. offsets.Where(offset => command.Action != JobAction.None && details[offset] is null)];
        return JobOperation.Reply([
            .. targets.Select(target =>
                (
                    target.Index,
                    new JobResult(
                        jobs[target.Offset],
                        changed.Remove(target.Offset),
                        command.Action == JobAction.None ? null : details[target.Offset]
                    )
                )
            ),
        ]);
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
                return new Error(ErrorCode.OffsetNotAvailable, "a delayed message became due during the request; retry");
            }

            foreach (Offset missed in scheduled.Except(cancelled))
            {
                details[missed] = "the delayed message is no longer pending at this offset";
            }
        }

        // Settled jobs are included, so that a retry completes a request that failed after its append.
        GroupCursor? cursor = (
            await partition.InspectAsync(state => state.Cursors.TryGet(operation.Group, out GroupCursor? found) ? found : null)
        )
            is { IsOk: true } read
            ? read.Value
            : null;
        Offset[] stored =
        [
            .. jobs
                .Values.Where(job =>
                    !job.IsScheduled
                    && job.State != JobState.Unknown
                    && (job.State != JobState.Finished || cursor?.IsSettled(job.Offset) is true)
                )
                .Select(static job => job.Offset),
        ];
        if (stored.Length == 0)
        {
            return default;
        }

        if (!(await delivery.Jobs.ApplyAsync(operation.Command, stored)).TryGet(out Dictionary<Offset, string?>? applied, out error))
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
    private async Task<Result<Dictionary<Offset, Job>>> DescribeAsync(
        PartitionLoop partition,
        JobOperation operation,
        JobReader reader,
        List<Offset> offsets
    )
    {
        bool hasMessages = operation.Command.Action == JobAction.None;
        if (
            !(await SnapshotAsync(partition, operation.Group, hasLimits: hasMessages)).TryGet(
                out (JobSnapshot Jobs, long) found,
                out Error error
            )
        )
        {
            return error;
        }

        Dictionary<Offset, Job> jobs = [];
        Offset end = new GroupView(partition, operation.Group, services).StableEnd;
        Result<Offset> read = await reader.ReadAsync(offsets, (in record, in batch) =>
            jobs.TryAdd(record.Offset, reader.Complete(found.Jobs.Describe(record.Offset), record, batch.Lane, hasMessages))
        );
        Offset[] missing = [.. offsets.Where(offset => !jobs.ContainsKey(offset))];
        if (
            !read.TryGet(out _, out error)
            || !(await delayed.FindAsync(partition, operation.Group, reader, missing, hasMessages)).TryGet(
                out Dictionary<Offset, Job>? pending,
                out error
            )
        )
        {
            return error;
        }

        foreach (Offset offset in missing)
        {
            Job job = found.Jobs.Describe(offset);
            jobs[offset] = pending.GetValueOrDefault(offset)
                ?? (
                    offset >= end || reader.StateRecords.Contains(offset) ? new Job(job.Partition, offset, JobState.Unknown)
                    : job.State is JobState.Running or JobState.Cancelled or JobState.Dead ? job
                    : new Job(job.Partition, offset, JobState.Finished)
                );
        }

        return jobs;
    }

    /// <summary>Returns the offsets of the request, or those of its known message ids.</summary>
    private async Task<Result<List<(int Index, Offset Offset)>>> ResolveAsync(
        PartitionLoop partition,
        JobOperation operation,
        JobReader reader
    )
    {
        if (operation.Ids.Count == 0)
        {
            return operation.Offsets.Select(static (offset, index) => (index, offset)).ToList();
        }

        if (
            !(await partition.InspectAsync(_ => partition.FindIds([.. operation.Ids], null))).TryGet(
                out List<DeduplicatedMessage>? known,
                out Error error
            )
        )
        {
            return error;
        }

        List<Offset> offsets = [.. known.Select(static one => one.Offset).Distinct().Order()];
        if (!(await DescribeAsync(partition, operation, reader, offsets)).TryGet(out Dictionary<Offset, Job>? jobs, out error))
        {
            return error;
        }

        // The id of a delayed message names the record that scheduled it. Once due, the message is in a later batch.
        Dictionary<IdHash, Offset> due = [];
        foreach (DeduplicatedMessage one in known.Where(one => reader.StateRecords.Contains(one.Offset) || one.Offset < partition.LogStart))
        {
            if (!jobs[one.Offset].IsScheduled)
            {
                due[operation.Ids[one.Index]] = one.Offset;
            }
        }

        Dictionary<IdHash, Offset> moved = [];
        Result<Offset> rest =
            due.Count == 0
                ? Offset.None
                : await reader.ScanAsync(
                    due.Values.Min(),
                    static offset => offset,
                    MaxSearchBytes,
                    (in record, in batch) =>
                    {
                        if (
                            DeliveredMessages.TryRead(batch, out _)
                            && RecordId.TryGet(record, out ReadOnlySpan<byte> text)
                            && IdHash.Of(text) is var id
                            && due.TryGetValue(id, out Offset first)
                            && record.Offset > first
                        )
                        {
                            moved.TryAdd(id, record.Offset);
                        }

                        return moved.Count < due.Count;
                    }
                );
        if (!rest.IsOk || (!rest.Value.IsNone && moved.Count < due.Count))
        {
            return rest.IsOk
                ? new Error(
                    ErrorCode.PreconditionFailed,
                    "too many messages follow the delayed message with this id: name the job by its position"
                )
                : rest.Error;
        }

        return known.ConvertAll(one => (one.Index, moved.GetValueOrDefault(operation.Ids[one.Index], one.Offset)));
    }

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
        Result<(GroupCursor Cursor, long Backlog)> read = await partition.InspectAsync(state =>
        {
            GroupCursor cursor = state.Cursors.TryGet(group, out GroupCursor? found) ? found : unread;
            return (cursor, new GroupBacklog(state, cursor).Count(partition.LogStart, end));
        });
        if (!read.IsOk)
        {
            return read.Error;
        }

        JobSnapshot jobs = opened.IsOk
            ? opened.Value.Jobs.Snapshot(read.Value.Cursor, hasLimits)
            : new(partition.Partition, read.Value.Cursor, partition.LogStart);
        return (jobs with { Limit = limit }, read.Value.Backlog);
    }

    private GroupStart StartOf(PartitionLoop partition, GroupId group) =>
        services.Image.TryGetGroup(group, out GroupImage? image)
            ? GroupPosition.StartOf(image, services.Image, partition.Partition)
            : GroupStart.Earliest;

    private JobReader ReaderOf(PartitionLoop partition, GroupId group) => new(new GroupView(partition, group, services), group, services);

    private delegate bool DeadJobVisitor(Job job, in Record record, PriorityLane lane);
}
