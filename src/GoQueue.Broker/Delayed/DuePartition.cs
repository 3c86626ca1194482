using System.Collections.Immutable;
using GoQueue.Broker.Delayed.Operations;
using GoQueue.Broker.Delayed.Recurring;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions;
using GoQueue.Partitions.Schedule;
using GoQueue.Replication;
using GoQueue.Threading;

namespace GoQueue.Broker.Delayed;

/// <summary>
/// Delivers what is due in one partition, some at a time: it prepares the batches beside the partition's turns, and waits until they are committed before it takes the next. So a
/// burst leaves the room between two portions to ordinary traffic.
/// </summary>
internal sealed class DuePartition(PartitionLoop partition, BrokerEnvironment environment, AsyncSignal signal, ReplicaOptions replica)
{
    private const int MaxMessages = 1000;
    private const int MaxBytes = 512 << 10;

    /// <summary>Messages are read so long before they are due: files then are not opened for each portion.</summary>
    private const long AheadMillis = 1000;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private UnixMillis next = ScheduleView.Never; // under the gate: when to look again
    private LeaderEpoch leadership = LeaderEpoch.None; // of the last look; owned by the rounds
    private Task working = Task.CompletedTask;
    private volatile bool isWorking;
    private long now;
    private ScheduleView? readAhead; // owned by who works: what is to be delivered next, in the leadership
    private volatile bool isStopping;
    private TimeSpan? mayBeAheadSince; // under the gate: next runs of schedules may come from a clock that was; looked at when the one that counts has stayed for a while

    public PartitionLoop Partition => partition;

    /// <summary>How late messages were that this node delivered here.</summary>
    public LatenessCounts Lateness { get; } = new();

    public bool HasEnded => partition.HasEnded && working.IsCompleted;

    public bool IsIdle => !isWorking;

    /// <summary>When the next message is due; null while it is delivering or has to.</summary>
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

    /// <summary>What was computed by the clock before may be far in the future. Or this one is wrong, and right again soon.</summary>
    public void ClockWentBack()
    {
        lock (gate)
        {
            mayBeAheadSince = environment.Time.GetElapsedTime(0);
        }

        Expect(UnixMillis.None);
    }

    /// <summary>Begins to work when something may be due. The time to look again; never while it works, because it wakes the rounds at the end.</summary>
    public UnixMillis Look(UnixMillis time)
    {
        Volatile.Write(ref now, time.Value);
        if (isWorking || partition.LeadingEpoch == LeaderEpoch.None)
        {
            return ScheduleView.Never;
        }

        lock (gate)
        {
            next = partition.LeadingEpoch == leadership ? next : time; // nobody knows yet what the one before has left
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
                Error back = await BringRunsBackAsync(epoch);
                done = back.Code == ErrorCode.None ? await DeliverAsync(epoch) : back;
            }
            while (!isStopping && (done.IsOk ? done.Value.Value <= Volatile.Read(ref now) : done.Error.Code == ErrorCode.PreconditionFailed));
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

        UnixMillis again = done.IsOk ? done.Value : new UnixMillis(Volatile.Read(ref now) + (long)Pause.TotalMilliseconds);
        lock (gate)
        {
            Expect(mayBeAheadSince is null ? again : new UnixMillis(Math.Min(again.Value, Volatile.Read(ref now) + (long)DueClock.Confirmation.TotalMilliseconds)));
        }
    }

    /// <summary>Schedules whose next run is later than their rule has it go on as they should have.</summary>
    private async ValueTask<Error> BringRunsBackAsync(LeaderEpoch epoch)
    {
        lock (gate)
        {
            if (mayBeAheadSince is not { } since || environment.Time.GetElapsedTime(0) - since < DueClock.Confirmation)
            {
                return default;
            }

            mayBeAheadSince = null;
        }

        UnixMillis soon = new(Volatile.Read(ref now) + SchedulePart.MaxAheadMillis); // the leader before may have been that much ahead with good reason
        Result<ImmutableSortedDictionary<long, RecurringSchedule>> recurring = await partition.InspectAsync(static state => state.Schedule.Recurring);
        foreach (RecurringSchedule schedule in recurring.IsOk ? recurring.Value.Values : [])
        {
            Recurrence recurrence = Recurrence.Of(ScheduleRules.Read(schedule.Rule.Span), out bool isZoneKnown);
            if (isZoneKnown && recurrence.Next(soon) is { } next && next < schedule.DueAt)
            {
                PublishReceipt receipt = await partition.AppendStateAsync(ScheduleRecords.CameBack(schedule, next, UnixMillis.From(environment.Time)), epoch);
                if (!receipt.IsOk)
                {
                    ClockWentBack();
                    return receipt.Error;
                }
            }
        }

        return recurring.Error;
    }

    /// <summary>Delivers a portion. When the next is due.</summary>
    private async ValueTask<Result<UnixMillis>> DeliverAsync(LeaderEpoch epoch)
    {
        Result<ScheduleView> view = await ReadDueAsync(new UnixMillis(Volatile.Read(ref now)));
        if (!view.IsOk || view.Value.Messages.Count == 0)
        {
            return view.IsOk ? view.Value.Next : view.Error;
        }

        DuePortion portion = DuePortion.Of(view.Value, new UnixMillis(Volatile.Read(ref now)), schedule => Log.UnknownTimeZone(environment.Logger, partition.Partition, schedule.Name));
        IReadOnlyList<ScheduledMessage> messages = portion.Messages;
        UnixMillis began = UnixMillis.From(environment.Time);
        UnixMillis written = began > messages[^1].DueAt ? began : messages[^1].DueAt;
        IReadOnlyList<SharedBuffer> visible = VisibleBatches.Of(messages, written);
        if (replica.Has(DeliberateBugs.DeliverTwice))
        {
            visible = [.. VisibleBatches.Of(messages, written, isMarked: false), .. visible];
        }

        Result<Offset> end = await partition.DeliverAsync(portion.Runs.Count == 0 ? visible : [ScheduleRecords.WentOn(portion.Runs, written), .. visible], ScheduleKeys.ByTime(messages[^1].DueAt, messages[^1].Id), epoch);
        if (!end.TryGet(out Offset behind, out Error refused))
        {
            readAhead = null;
            return refused;
        }

        readAhead = readAhead! with { Messages = [.. readAhead.Messages.Skip(messages.Count)] };

        UnixMillis[] due = [.. messages.Select(message => DueSince(message, written))];
        environment.Metrics.Delayed.Delivered(due, written);
        Array.ForEach(due, since => Lateness.Add(written.Value - since.Value));

        await partition.WaitForCommitAsync(new Offset(behind.Value - 1), Pause, CancellationToken.None);
        if (partition.HighWatermark >= behind)
        {
            environment.Traces?.Delivered(partition, messages, behind, began);
        }

        return portion.Next;
    }

    /// <summary>One whose time had passed when it was published is not late.</summary>
    private static UnixMillis DueSince(in ScheduledMessage message, UnixMillis now) =>
        message.RunAt ?? (message.DueAt >= new RecordBatchHeader(message.Batch.Span).MaxTimestamp ? message.DueAt : now);

    /// <summary>What is due by now, of what was read before as long as nothing up to its end has changed.</summary>
    private async ValueTask<Result<ScheduleView>> ReadDueAsync(UnixMillis time)
    {
        if (readAhead is { Messages: [.., var last] } && await partition.InspectAsync(LowestChange) is { IsOk: true, Value: var change } && change > ScheduleKeys.ByTime(last.DueAt, last.Id))
        {
            readAhead = change.First < readAhead.Next.Value ? readAhead with { Next = new UnixMillis(change.First) } : readAhead; // it came behind them since
        }
        else
        {
            Result<ScheduleView> read = await ScheduleView.ReadAsync(
                partition, environment.Readers, ScheduleKeys.BeforeFirst, new UnixMillis(time.Value + AheadMillis), MaxMessages, MaxBytes, deliveredAt: time);
            readAhead = read.IsOk ? read.Value : null;
            if (readAhead is null)
            {
                return read;
            }
        }

        int due = readAhead.Messages.TakeWhile(message => message.DueAt <= time).Count();
        return due == readAhead.Messages.Count ? readAhead : readAhead with { Messages = [.. readAhead.Messages.Take(due)], Next = readAhead.Messages[due].DueAt };
    }

    private static PendingKey LowestChange(PartitionState state) => state.Transactions.FirstHeld is { } held && held < state.Schedule.LowestChange ? held : state.Schedule.LowestChange;
}
