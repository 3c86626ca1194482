using System.Collections.Immutable;
using GoQueue.Broker.Delayed.Operations;
using GoQueue.Broker.Delayed.Recurring;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions;
using GoQueue.Partitions.Cursors;
using GoQueue.Partitions.Schedule;
using GoQueue.Replication;
using GoQueue.Threading;

namespace GoQueue.Broker.Delayed;

/// <summary>
/// Delivers one partition's due messages in chunks. Each chunk is built outside the partition loop and must commit before the next starts,
/// so normal traffic can proceed during a burst.
/// </summary>
internal sealed class DuePartition(
    PartitionLoop partition,
    BrokerEnvironment environment,
    AsyncSignal signal,
    ReplicaOptions replica,
    RunQuota quota,
    IMetadataLog metadata
)
{
    private const int MaxMessages = 1000;
    private const int MaxBytes = 512 << 10;

    /// <summary>How far ahead of their due time messages are prefetched, to avoid opening files for each chunk.</summary>
    private const long AheadMillis = 1000;

    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly SemaphoreSlim writing = new(1, 1);
    private UnixMillis next = ScheduleView.Never; // next check; guarded by gate
    private LeaderEpoch leadership = LeaderEpoch.None; // as of the last check; used only by the scheduler loop
    private Task working = Task.CompletedTask;
    private volatile bool isWorking;
    private long now;
    private ScheduleView? readAhead; // prefetched in this leader epoch; used only by the worker
    private volatile bool isStopping;

    // Set when next-run times may have come from a fast clock. They are rechecked once the clock is stable. Guarded by gate.
    private TimeSpan? mayBeAheadSince;

    public PartitionLoop Partition => partition;

    /// <summary>Lateness of the messages that this node delivered in this partition.</summary>
    public LatenessHistogram Lateness { get; } = new();

    public bool HasEnded => partition.HasEnded && working.IsCompleted;

    public bool IsIdle => !isWorking;

    /// <summary>Runs a write while no other chunk of this partition is being delivered. Thread-safe.</summary>
    public async Task<T> ExclusivelyAsync<T>(Func<Task<T>> write)
    {
        await writing.WaitAsync();
        try
        {
            return await write();
        }
        finally
        {
            writing.Release();
        }
    }

    /// <summary>Returns when the next message is due, or null while a delivery is running or outstanding.</summary>
    public UnixMillis? NextDue(UnixMillis time)
    {
        lock (gate)
        {
            return IsIdle && partition.LeadingEpoch == leadership && next > time && next < ScheduleView.Never ? next : null;
        }
    }

    public void Expect(UnixMillis dueAt)
    {
        lock (gate)
        {
            next = dueAt < next ? dueAt : next;
        }
    }

    /// <summary>
    /// Schedules a recheck of next-run times, which may now be far in the future. The check is deferred because the backward jump may be
    /// temporary.
    /// </summary>
    public void ClockWentBack()
    {
        lock (gate)
        {
            mayBeAheadSince = environment.Time.GetElapsedTime(0);
        }

        Expect(UnixMillis.None);
    }

    /// <summary>
    /// Starts delivery if messages may be due, and returns the time of the next check. Returns Never while the worker runs, because the
    /// worker wakes the scheduler loop when it finishes.
    /// </summary>
    public UnixMillis Poll(UnixMillis time)
    {
        Volatile.Write(ref now, time.Value);
        if (isWorking || partition.LeadingEpoch == LeaderEpoch.None)
        {
            return ScheduleView.Never;
        }

        lock (gate)
        {
            next = partition.LeadingEpoch == leadership ? next : time; // a new leader must check for pending messages
            if (next > time)
            {
                return next;
            }

            next = ScheduleView.Never;
        }

        if (partition.LeadingEpoch != leadership)
        {
            ClockWentBack();
            readAhead = null;
        }

        leadership = partition.LeadingEpoch;
        isWorking = true;
        working = WorkAndWakeAsync(leadership);
        environment.Tasks.Observe(working, "delivering delayed messages");
        return ScheduleView.Never;
    }

    public Task StopAsync()
    {
        isStopping = true;
        return working;
    }

    /// <summary>
    /// The partition becomes idle before the wake-up. The task completes only afterwards, so a loop that waited for the task could
    /// wake, still find the partition busy, and sleep past the next due time.
    /// </summary>
    private async Task WorkAndWakeAsync(LeaderEpoch epoch)
    {
        try
        {
            await WorkAsync(epoch);
        }
        finally
        {
            isWorking = false;
        }

        signal.Set();
    }

    private async Task WorkAsync(LeaderEpoch epoch)
    {
        Result<UnixMillis> done;
        try
        {
            do
            {
                Error back = await CorrectNextRunsAsync(epoch);
                done = back.Code == ErrorCode.None ? await DeliverAsync(epoch) : back;
            } while (
                !isStopping && (done.IsOk ? done.Value.Value <= Volatile.Read(ref now) : done.Error.Code == ErrorCode.PreconditionFailed)
            );
        }
        catch (Storage.Directories.DamagedPendingException damage)
        {
            partition.PendingIsDamaged(damage);
            done = new Error(ErrorCode.CorruptLog, damage.Message);
        }
        catch (IOException failure)
        {
            done = new Error(ErrorCode.StorageFailure, failure.Message);
        }

        if (!done.IsOk && done.Error.Code != ErrorCode.NotLeader)
        {
            Log.DeliveryPostponed(environment.Logger, partition.Partition, done.Error);
        }

        UnixMillis again = done.IsOk ? done.Value : new UnixMillis(Volatile.Read(ref now) + (long)Backoff.TotalMilliseconds);
        lock (gate)
        {
            Expect(
                mayBeAheadSince is null
                    ? again
                    : new UnixMillis(Math.Min(again.Value, Volatile.Read(ref now) + (long)DueClock.Confirmation.TotalMilliseconds))
            );
        }
    }

    /// <summary>Corrects schedules whose stored next run is later than their recurrence rule specifies.</summary>
    private async ValueTask<Error> CorrectNextRunsAsync(LeaderEpoch epoch)
    {
        lock (gate)
        {
            if (mayBeAheadSince is not { } since || environment.Time.GetElapsedTime(0) - since < DueClock.Confirmation)
            {
                return default;
            }

            mayBeAheadSince = null;
        }

        UnixMillis soon = new(Volatile.Read(ref now) + SchedulePart.MaxAheadMillis); // tolerate the previous leader's permitted clock skew
        Result<ImmutableSortedDictionary<long, RecurringSchedule>> recurring = await partition.InspectAsync(static state =>
            state.Schedule.Recurring
        );
        foreach (RecurringSchedule schedule in recurring.IsOk ? recurring.Value.Values : [])
        {
            Recurrence recurrence = Recurrence.Of(ScheduleRules.Read(schedule.Rule.Span), out bool isZoneKnown);
            if (isZoneKnown && schedule.HasPendingRun && recurrence.Next(soon) is { } next && next < schedule.DueAt)
            {
                PublishReceipt receipt = await partition.AppendStateAsync(
                    ScheduleRecords.RunRewound(schedule, next, UnixMillis.From(environment.Time)),
                    epoch
                );
                if (!receipt.IsOk)
                {
                    ClockWentBack();
                    return receipt.Error;
                }
            }
        }

        return recurring.Error;
    }

    /// <summary>Delivers one chunk and returns when the next is due.</summary>
    private async ValueTask<Result<UnixMillis>> DeliverAsync(LeaderEpoch epoch)
    {
        Result<ScheduleView> view = await ReadDueAsync(new UnixMillis(Volatile.Read(ref now)));
        if (!view.IsOk || view.Value.Messages.Count == 0)
        {
            return view.IsOk ? view.Value.Next : view.Error;
        }

        DueChunk chunk = DueChunk.Of(view.Value, new UnixMillis(Volatile.Read(ref now)), schedule =>
            Log.UnknownTimeZone(environment.Logger, partition.Partition, schedule.Name)
        );
        if (
            chunk.Runs.Count > 0
            && partition.Topic.JobHistoryMillis > 0
            && await ExclusivelyAsync(() => SkipRunsAsync(chunk, epoch)) is { } changed
        )
        {
            readAhead = null;
            return changed;
        }

        if (await ReplaceRunsAsync(chunk, epoch) is { } replaced)
        {
            readAhead = null;
            return replaced;
        }

        if (await quota.HoldsAsync(chunk))
        {
            return new UnixMillis(Volatile.Read(ref now) + (long)Backoff.TotalMilliseconds);
        }

        IReadOnlyList<ScheduledMessage> messages =
            chunk.Runs.Count == 0 || partition.Topic.JobHistoryMillis == 0
                ? chunk.Messages
                :
                [
                    .. chunk.Messages.Select(one =>
                        one.RunAt is { } at ? one with { Batch = ScheduleRunIds.Apply(one.Batch, at, isManual: false) } : one
                    ),
                ];
        UnixMillis began = UnixMillis.From(environment.Time);
        UnixMillis written = began > messages[^1].DueAt ? began : messages[^1].DueAt;
        DelayedPurge[] purges = [.. partition.PurgingCursors.Values.Select(static cursor => cursor.Purge!)];
        IReadOnlyList<SharedBuffer> visible = VisibleBatches.Of(messages, written, purges: purges);
        if (replica.Has(DeliberateBugs.DeliverTwice))
        {
            visible = [.. VisibleBatches.Of(messages, written, isMarked: false), .. visible];
        }

        Result<Offset> end = await ExclusivelyAsync(() =>
            partition.DeliverAsync(
                chunk.Runs.Count == 0
                    ? visible
                    : [ScheduleRecords.RunAdvanced(chunk.Runs, written, metadata.Image.Level >= FeatureLevel.ScheduleStatus), .. visible],
                ScheduleKeys.ByTime(messages[^1].DueAt, messages[^1].Id),
                epoch
            )
        );
        if (!end.TryGet(out Offset behind, out Error error))
        {
            readAhead = null;
            return error;
        }

        readAhead = readAhead! with { Messages = [.. readAhead.Messages.Skip(messages.Count)] };

        UnixMillis[] due = [.. messages.Select(message => DueSince(message, written))];
        environment.Metrics.Delayed.Delivered(due, written);
        Array.ForEach(due, since => Lateness.Add(written.Value - since.Value));

        await partition.WaitForCommitAsync(new Offset(behind.Value - 1), Backoff, CancellationToken.None);
        if (partition.HighWatermark >= behind)
        {
            environment.Traces?.Delivered(partition, messages, behind, began);
        }

        await quota.ChargeAsync(chunk);
        return chunk.Next;
    }

    /// <summary>
    /// A failure can separate a replacing run from its records, and the due copy of the replaced run would then follow it. Returns null if
    /// the chunk is still valid.
    /// </summary>
    private async ValueTask<Error?> ReplaceRunsAsync(DueChunk chunk, LeaderEpoch epoch)
    {
        IdHash[] ids =
            partition.Topic.JobHistoryMillis == 0
                ? []
                : [.. chunk.Messages.Select(static one => UniqueIdOf(one.Batch.Span)).Where(static id => !id.IsNone).Distinct()];
        Result<bool> replaced =
            ids.Length == 0
                ? false
                : await RunReplacement.RunAsync(partition, epoch, environment.Time, runs =>
                    Array.ForEach(ids, id => runs.SelectSuperseded(id))
                );
        return !replaced.IsOk ? replaced.Error
            : replaced.Value ? new Error(ErrorCode.PreconditionFailed, "a newer run has replaced a message")
            : null;

        static IdHash UniqueIdOf(ReadOnlySpan<byte> batch)
        {
            using RecordBatchReader records = RecordBatchReader.OpenStored(batch);
            foreach (Record record in records)
            {
                return UniqueJob.TokenOf(record) != 0 && RecordId.TryGet(record, out ReadOnlySpan<byte> id) ? IdHash.Of(id) : IdHash.None;
            }

            return IdHash.None;
        }
    }

    /// <summary>Skips the runs of unique schedules whose previous runs are pending. Returns null if the chunk is still valid.</summary>
    private async Task<Error?> SkipRunsAsync(DueChunk chunk, LeaderEpoch epoch)
    {
        Result<List<(RecurringSchedule Schedule, UnixMillis Next)>> skipped = await JobHistoryReader.QueryAsync(
            partition,
            environment.Time,
            history =>
                (
                    from run in chunk.Runs
                    let current = CollectionExtensions.GetValueOrDefault(history.State.Schedule.Recurring, run.Schedule.Id.Value)
                    where current?.Run == run.Schedule.Run && new UniqueJobs(history).HasPendingRun(current)
                    select (current, run.DueAt)
                ).ToList()
        );
        if (skipped is not { IsOk: true, Value.Count: > 0 })
        {
            return skipped.IsOk ? null : skipped.Error;
        }

        Error result = new(ErrorCode.PreconditionFailed, "a schedule has skipped a run");
        await TaskWaiting.AllAsync(
            skipped.Value.Select(async one =>
            {
                PublishReceipt receipt = await partition.AppendStateAsync(
                    ScheduleRecords.RunSkipped(one.Schedule, one.Next, UnixMillis.From(environment.Time)),
                    epoch
                );
                if (!receipt.IsOk)
                {
                    result = receipt.Error;
                }
                else if (metadata.Image.TryGetTopic(partition.Partition.Topic, out TopicImage? topic))
                {
                    environment.Metrics.Delayed.Skipped(topic.Name, one.Schedule.Name, 1);
                }
            })
        );
        return result;
    }

    /// <summary>
    /// Returns the time from which lateness is measured. A message published with a past due time does not count as late.
    /// </summary>
    private static UnixMillis DueSince(in ScheduledMessage message, UnixMillis now) =>
        message.RunAt ?? (message.DueAt >= new RecordBatchHeader(message.Batch.Span).MaxTimestamp ? message.DueAt : now);

    /// <summary>
    /// Returns the due messages. Reuses the prefetched messages unless the schedule has changed at or before the last of them.
    /// </summary>
    private async ValueTask<Result<ScheduleView>> ReadDueAsync(UnixMillis time)
    {
        if (
            readAhead is { Messages: [.., var last] }
            && await partition.InspectAsync(LowestChange) is { IsOk: true, Value: var change }
            && change > ScheduleKeys.ByTime(last.DueAt, last.Id)
        )
        {
            // a message was since added after the prefetched range
            readAhead = change.First < readAhead.Next.Value ? readAhead with { Next = new UnixMillis(change.First) } : readAhead;
        }
        else
        {
            Result<ScheduleView> read = await ScheduleView.ReadAsync(
                partition,
                environment.Readers,
                ScheduleKeys.BeforeFirst,
                new UnixMillis(time.Value + AheadMillis),
                MaxMessages,
                MaxBytes,
                deliveredAt: time
            );
            readAhead = read.IsOk ? read.Value : null;
            if (readAhead is null)
            {
                return read;
            }
        }

        int due = readAhead.Messages.TakeWhile(message => message.DueAt <= time).Count();
        return due == readAhead.Messages.Count
            ? readAhead
            : readAhead with
            {
                Messages = [.. readAhead.Messages.Take(due)],
                Next = readAhead.Messages[due].DueAt,
            };
    }

    private static PendingKey LowestChange(PartitionState state) =>
        state.Transactions.FirstHeld is { } held && held < state.Schedule.LowestChange ? held : state.Schedule.LowestChange;
}
