using System.Text;
using GoQueue.Broker.Delayed.Operations;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Broker.Delayed.Recurring;

/// <summary>
/// Routes schedule requests to partition leaders. A schedule is stored in its target partition, so a lookup by name queries every partition
/// of the topic.
/// </summary>
internal sealed class ScheduleRequests(IPartitionRoutes routes, FormatGate formats, TimeProvider time, string? producer = null)
    : IScheduleRequests
{
    /// <summary>The most rounds in which a request removes the copies of concurrent requests.</summary>
    private const int MaxReconciliations = 50;

    /// <summary>The rounds for which a new schedule in the lowest partition waits for concurrent requests to withdraw theirs.</summary>
    private const int PatientRounds = 5;

    public IScheduleRequests By(string? producer) => new ScheduleRequests(routes, formats, time, producer);

    public ValueTask<Result<ScheduleDescription>> CreateAsync(
        TopicImage topic,
        string name,
        ScheduleRule rule,
        PartitionIndex? partition,
        ReadOnlyMemory<byte> batch,
        CancellationToken cancellationToken
    ) => CreateAsync(topic, name, rule, partition, batch, isUpsert: false, cancellationToken);

    private async ValueTask<Result<ScheduleDescription>> CreateAsync(
        TopicImage topic,
        string name,
        ScheduleRule rule,
        PartitionIndex? partition,
        ReadOnlyMemory<byte> batch,
        bool isUpsert,
        CancellationToken cancellationToken
    )
    {
        if ((ScheduleName.Validate(name) ?? await CheckNotMovingAsync(topic, name, cancellationToken)) is { } rejected)
        {
            return rejected;
        }

        if (!(await ListAsync(topic, cancellationToken)).TryGet(out ScheduleList? listed, out Error unknown))
        {
            return unknown;
        }

        ScheduleDescription[] all = listed.Schedules;
        if (listed.Unavailable is [var missing, ..] && !all.Any(known => known.Name == name))
        {
            return new Error(
                ErrorCode.NotLeader,
                $"partition {missing.Partition} of topic {topic.Name} is unavailable, and may already have a schedule '{name}'"
            );
        }

        // Applications re-create their schedules at startup. A legacy schedule keeps its meaning until it is deleted.
        if (all.Any(known => known.Name == name && known.Rule.IsLegacyCron))
        {
            rule = rule with { IsLegacyCron = true };
        }

        if (!Check(rule).TryGet(out ScheduleRule? meant, out Error wrongRule))
        {
            return wrongRule;
        }

        // An existing schedule without a key stays in its partition when partitions are added.
        PartitionIndex home = partition
            ?? all.FirstOrDefault(known => known.Name == name)?.Partition
            ?? ChoosePartition(topic, name, batch.Span);
        if (all.FirstOrDefault(known => known.Name == name) is { } same ? same.Partition != home : all.Length >= SchedulePart.MaxRecurring)
        {
            return all.Any(known => known.Name == name)
                ? RecurringTable.Exists(name)
                : new Error(
                    ErrorCode.TooManySchedules,
                    $"topic {topic.Name} has {all.Length} schedules and the limit is {SchedulePart.MaxRecurring}; delete unused "
                        + "schedules, or publish individual messages with deliverAt"
                );
        }

        RecurringOperation operation = OperationOf(name, meant, partition, batch.Span, ScheduleStatus.None);
        Result<ScheduleDescription> stored = await StoreAsync(new TopicPartition(topic.Id, home), operation, cancellationToken);
        return stored.IsOk ? await ReconcileAsync(topic, stored.Value, operation, isUpsert) : stored;
    }

    public async ValueTask<Result<ScheduleDescription>> UpsertAsync(
        TopicImage topic,
        string name,
        ScheduleRule rule,
        PartitionIndex? partition,
        ReadOnlyMemory<byte> batch,
        CancellationToken cancellationToken
    )
    {
        if ((ScheduleName.Validate(name) ?? await CheckNotMovingAsync(topic, name, cancellationToken)) is { } rejected)
        {
            return rejected;
        }

        Result<ScheduleDescription[]> found = await QueryAsync(topic, name, OperationKind.ListSchedules, cancellationToken);
        if (!found.TryGet(out ScheduleDescription[]? existing, out Error error))
        {
            return error;
        }

        Error? tooEarly = formats.Require(FeatureLevel.ScheduleUpserts);
        if (existing.Length == 0 || tooEarly is not null)
        {
            Result<ScheduleDescription> created = await CreateAsync(topic, name, rule, partition, batch, isUpsert: true, cancellationToken);
            if (created.Error.Code != ErrorCode.ScheduleAlreadyExists)
            {
                return created;
            }

            // Unless the cluster is too old to replace schedules, a concurrent request has just created this one.
            return tooEarly is { } unsupported ? unsupported : await UpsertAsync(topic, name, rule, partition, batch, cancellationToken);
        }

        bool isLegacy = rule.IsLegacyCron || existing.Any(old => old.Rule.IsLegacyCron && old.Rule.Cron == CronSyntax.Normalize(rule.Cron));
        if (!Check(rule with { IsLegacyCron = isLegacy }).TryGet(out ScheduleRule? meant, out error))
        {
            return error;
        }

        byte[]? key = ScheduleRouting.KeyOf(batch.Span);
        ScheduleDescription? staying = existing.FirstOrDefault(old =>
            ScheduleRouting.KeyOf(old.Batch.Span).AsSpan().SequenceEqual(key) && !ScheduleRouting.HasLeft(topic, old.Partition, key)
        );
        PartitionIndex home = partition ?? staying?.Partition ?? ChoosePartition(topic, name, batch.Span);
        RecurringOperation operation = OperationOf(name, meant, partition, batch.Span, existing[0].Status) with { Replaces = true };
        Result<ScheduleDescription> stored = await ReplaceAsync(new TopicPartition(topic.Id, home), operation, existing, cancellationToken);
        return stored.IsOk ? await ReconcileAsync(topic, stored.Value, operation, isUpsert: true) : stored;
    }

    public async ValueTask<Result<ScheduleList>> ListAsync(TopicImage topic, CancellationToken cancellationToken)
    {
        PartialResult partial = new(routes);
        Result<ScheduleDescription[]> found = await QueryAsync(
            topic,
            string.Empty,
            OperationKind.ListSchedules,
            cancellationToken,
            partial
        );
        return found.TryGet(out ScheduleDescription[]? schedules, out Error error)
            ? new ScheduleList(
                [.. WithoutHandedOver(schedules).OrderBy(static one => one.Name, StringComparer.Ordinal)],
                partial.Unavailable
            )
            : error;
    }

    public async ValueTask<Result<ScheduleDescription>> GetAsync(TopicImage topic, string name, CancellationToken cancellationToken)
    {
        if (ScheduleName.Validate(name) is { } wrong)
        {
            return wrong;
        }

        Result<ScheduleDescription[]> found = await QueryAsync(topic, name, OperationKind.ListSchedules, cancellationToken);
        if (found is { IsOk: true, Value: [] } && ScheduleRouting.HasAddedPartitions(topic))
        {
            // The schedule may have moved between the responses of its two partitions.
            found = await QueryAsync(topic, name, OperationKind.ListSchedules, cancellationToken);
        }

        return found.TryGet(out ScheduleDescription[]? schedules, out Error error)
            ? schedules.Length > 0
                ? WithoutHandedOver(schedules).First()
                : Unknown(topic, name)
            : error;
    }

    public async ValueTask<Error> DeleteAsync(TopicImage topic, string name, CancellationToken cancellationToken)
    {
        if ((ScheduleName.Validate(name) ?? await CheckNotMovingAsync(topic, name, cancellationToken)) is { } rejected)
        {
            return rejected;
        }

        Result<ScheduleDescription[]> found = await QueryAsync(topic, name, OperationKind.DeleteSchedule, cancellationToken);
        return found.TryGet(out ScheduleDescription[]? schedules, out Error error)
            ? schedules.Length > 0
                ? default
                : Unknown(topic, name)
            : error;
    }

    public async ValueTask<Result<ScheduleDescription>> ControlAsync(
        TopicImage topic,
        string name,
        ScheduleAction action,
        string? runId,
        CancellationToken cancellationToken
    )
    {
        if (
            (
                formats.Require(FeatureLevel.ScheduleStatus)
                ?? ScheduleName.Validate(name)
                ?? await CheckNotMovingAsync(topic, name, cancellationToken)
            ) is
            { } rejected
        )
        {
            return rejected;
        }

        if (!(await GetAsync(topic, name, cancellationToken)).TryGet(out ScheduleDescription? known, out Error error))
        {
            return error;
        }

        ScheduleControl control = new(name, action, runId is null ? 0 : IdHash.Of(Encoding.UTF8.GetBytes(runId)).Low | 1);
        return await ControlAsync(new TopicPartition(topic.Id, known.Partition), control, cancellationToken) switch
        {
            { IsOk: false } failed => failed.Error,
            { Value: [var changed, ..] } => changed,
            _ => Unknown(topic, name),
        };
    }

    public Result<UnixMillis[]> Preview(ScheduleRule rule, UnixMillis? first, int count)
    {
        UnixMillis now = UnixMillis.From(time);
        if (!Recurrence.Check(rule, now).TryGet(out ScheduleRule? meant, out Error wrong))
        {
            return wrong;
        }

        Recurrence recurrence = Recurrence.Of(meant, out _);
        List<UnixMillis> runs = [];
        for (
            UnixMillis? next = first ?? recurrence.Next(now);
            next is { IsNone: false } run && runs.Count < count;
            next = recurrence.Next(run)
        )
        {
            runs.Add(run);
        }

        return runs.ToArray();
    }

    /// <summary>A schedule is briefly in two partitions while it moves.</summary>
    private static IEnumerable<ScheduleDescription> WithoutHandedOver(ScheduleDescription[] schedules) =>
        schedules.Where(one => !one.Status.IsMoving || !schedules.Any(other => other.Name == one.Name && !other.Status.IsMoving));

    /// <summary>A change waits until <see cref="ScheduleMover"/> has moved the schedule, so that the change reaches its only copy.</summary>
    private async ValueTask<Error?> CheckNotMovingAsync(TopicImage topic, string name, CancellationToken cancellationToken)
    {
        if (!ScheduleRouting.HasAddedPartitions(topic) || formats.Require(FeatureLevel.ScheduleStatus) is not null)
        {
            return null;
        }

        Result<ScheduleDescription[]> found = await QueryAsync(topic, name, OperationKind.ListSchedules, cancellationToken);
        return !found.IsOk ? found.Error
            : found.Value.Any(one => ScheduleRouting.MustMove(topic, one.Partition, one.Status, one.Batch.Span))
                ? ScheduleRouting.Moving(name)
            : null;
    }

    private async Task<Result<ScheduleDescription[]>> ControlAsync(
        TopicPartition partition,
        ScheduleControl control,
        CancellationToken cancellationToken
    )
    {
        using OperationReply reply = await routes.OperateAsync(partition, control.ToOperation(), cancellationToken);
        return Read(reply, partition.Partition);
    }

    private Result<ScheduleRule> Check(ScheduleRule rule)
    {
        if (!Recurrence.Check(rule, UnixMillis.From(time)).TryGet(out ScheduleRule? meant, out Error wrongRule))
        {
            return wrongRule;
        }

        if (ScheduleRules.UsesCrontabDays(meant) && formats.Require(FeatureLevel.CrontabDays) is { } tooEarly)
        {
            return tooEarly with { Detail = $"the cron expression has both a day of month and a weekday; {tooEarly.Detail}" };
        }

        return meant;
    }

    /// <summary>
    /// Stores the schedule before deleting it from other partitions, so that a failure never leaves the topic without it.
    /// </summary>
    private async Task<Result<ScheduleDescription>> ReplaceAsync(
        TopicPartition home,
        RecurringOperation operation,
        ScheduleDescription[] existing,
        CancellationToken cancellationToken
    )
    {
        Result<ScheduleDescription> stored = await StoreAsync(home, operation, cancellationToken);
        ScheduleDescription[] moved = Array.FindAll(existing, old => old.Partition != home.Partition);
        if (!stored.IsOk || moved.Length == 0)
        {
            return stored;
        }

        foreach (ScheduleDescription old in moved)
        {
            TopicPartition previous = new(home.Topic, old.Partition);
            if (await QueryAsync(previous, old.Name, OperationKind.DeleteSchedule, CancellationToken.None) is { IsOk: false } failed)
            {
                return failed.Error;
            }
        }

        // A concurrent upsert into another partition may have deleted this copy.
        return await StoreAsync(home, operation, CancellationToken.None);
    }

    /// <summary>
    /// Leaves one schedule of the name when concurrent requests have stored it in different partitions. An upsert keeps the copy in the
    /// lowest partition. A creation withdraws its own copy, because the other request may already have succeeded.
    /// Each request checks again after each of its changes, so the last request to finish sees exactly one copy.
    /// </summary>
    private async Task<Result<ScheduleDescription>> ReconcileAsync(
        TopicImage topic,
        ScheduleDescription stored,
        RecurringOperation operation,
        bool isUpsert
    )
    {
        for (int round = 0; round < MaxReconciliations; round++)
        {
            Result<ScheduleDescription[]> found = await QueryAsync(topic, stored.Name, OperationKind.ListSchedules, CancellationToken.None);
            if (!found.TryGet(out ScheduleDescription[]? copies, out Error error))
            {
                return new Error(ErrorCode.OutcomeUnknown, $"schedule '{stored.Name}' was stored but not confirmed; retry: {error.Detail}");
            }

            if (copies is [var only])
            {
                return isUpsert || only.Partition == stored.Partition ? stored : RecurringTable.Exists(stored.Name);
            }

            if (!isUpsert && copies.Length > 0 && Array.TrueForAll(copies, copy => copy.Partition != stored.Partition))
            {
                return RecurringTable.Exists(stored.Name);
            }

            // A failed step leaves its copy as it was, and the next round retries.
            if (copies.Length == 0)
            {
                await StoreAsync(new TopicPartition(topic.Id, stored.Partition), operation, CancellationToken.None);
            }

            bool waits = round < PatientRounds && copies is [var lowest, ..] && lowest.Partition == stored.Partition;
            foreach (
                ScheduleDescription copy in isUpsert ? copies.Skip(1) : copies.Where(one => !waits && one.Partition == stored.Partition)
            )
            {
                await QueryAsync(
                    new TopicPartition(topic.Id, copy.Partition),
                    copy.Name,
                    OperationKind.DeleteSchedule,
                    CancellationToken.None
                );
            }
        }

        return new Error(ErrorCode.OutcomeUnknown, $"other requests keep changing schedule '{stored.Name}'; retry");
    }

    private async Task<Result<ScheduleDescription>> StoreAsync(
        TopicPartition home,
        RecurringOperation operation,
        CancellationToken cancellationToken
    )
    {
        using OperationReply reply = await routes.OperateAsync(home, operation.ToOperation(), cancellationToken);
        return Read(reply, home.Partition).TryGet(out ScheduleDescription[]? stored, out Error error) && stored.Length == 1
            ? stored[0]
            : error;
    }

    /// <param name="named">The partition that the request names.</param>
    /// <param name="status">The status of the existing schedule, which a copy in another partition keeps.</param>
    private RecurringOperation OperationOf(
        string name,
        ScheduleRule rule,
        PartitionIndex? named,
        ReadOnlySpan<byte> batch,
        in ScheduleStatus status
    )
    {
        bool isPinned =
            named is not null && ScheduleRouting.KeyOf(batch) is not null && formats.Require(FeatureLevel.ScheduleStatus) is null;
        return new(name, rule, WithScheduleHeader(batch, name))
        {
            Producer = ProducerHeader.Encode(producer),
            Status = status with { IsPinned = isPinned, IsMoving = false },
        };
    }

    /// <summary>Chooses the partition by message key, or by schedule name if there is no key.</summary>
    private static PartitionIndex ChoosePartition(TopicImage topic, string name, ReadOnlySpan<byte> batch) =>
        topic.PartitionOf(ScheduleRouting.KeyOf(batch) ?? Encoding.ASCII.GetBytes(name));

    /// <summary>Adds the schedule name header to the message.</summary>
    private static byte[] WithScheduleHeader(ReadOnlySpan<byte> batch, string name)
    {
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        using RecordBatchBuilder builder = new();
        builder.Reset(lane: reader.Header.Lane);
        foreach (Record record in reader)
        {
            builder.TryAppendCopy(
                record.Timestamp,
                record,
                Encoding.ASCII.GetBytes(DelayHeaders.Schedule),
                Encoding.ASCII.GetBytes(name),
                int.MaxValue
            );
        }

        using SharedBuffer named = builder.Build();
        return named.Span.ToArray();
    }

    /// <summary>
    /// Queries all partitions and merges the results. Ignores a failed partition if another one has the requested schedule.
    /// </summary>
    private async ValueTask<Result<ScheduleDescription[]>> QueryAsync(
        TopicImage topic,
        string name,
        OperationKind kind,
        CancellationToken cancellationToken,
        PartialResult? partial = null
    )
    {
        Task<Result<ScheduleDescription[]>>[] asked =
        [
            .. topic.Partitions.Select(partition =>
                QueryAsync(new TopicPartition(topic.Id, partition.Index), name, kind, cancellationToken)
            ),
        ];
        await TaskWaiting.AllAsync(asked);
        List<ScheduleDescription> schedules = [];
        Error? failed = null;
        foreach ((int index, Task<Result<ScheduleDescription[]>> response) in asked.Index())
        {
            if ((await response).TryGet(out ScheduleDescription[]? some, out Error refused))
            {
                schedules.AddRange(some);
            }
            else if (partial?.Omit(new(topic.Id, new PartitionIndex(index))) is not true)
            {
                failed ??= refused;
            }
        }

        return failed is { } error && (schedules.Count == 0 || name.Length == 0) ? error : schedules.ToArray();
    }

    private async Task<Result<ScheduleDescription[]>> QueryAsync(
        TopicPartition partition,
        string name,
        OperationKind kind,
        CancellationToken cancellationToken
    )
    {
        using OperationReply reply = await routes.OperateAsync(partition, new RecurringQuery(name).ToOperation(kind), cancellationToken);
        return Read(reply, partition.Partition);
    }

    private static Result<ScheduleDescription[]> Read(OperationReply reply, PartitionIndex partition) =>
        reply.Error.Code != ErrorCode.None ? reply.Error
        : RecurringQuery.ReadReply(reply.Body.Span, partition) is { } schedules ? schedules
        : new Error(ErrorCode.Internal, $"the leader of partition {partition} returned an unexpected response to a request for schedules");

    private static Error Unknown(TopicImage topic, string name) =>
        new(ErrorCode.UnknownSchedule, $"topic {topic.Name} has no schedule '{name}'");
}
