using System.Buffers;
using System.Collections.Immutable;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Partitions.Schedule;

/// <summary>
/// Recurring schedules. The next-run record precedes the batch that delivers the due run, in the same write. Each run therefore happens
/// exactly once even after a partial write: without the batch both runs are pending, and the next leader sees that the first already has a
/// successor.
/// </summary>
public sealed partial class SchedulePart
{
    /// <summary>Maximum schedules per topic, and therefore per partition.</summary>
    public const int MaxRecurring = 1000;

    private const int MaxNameLength = 249;
    private const int RecurringHead = 8 + 2 + 4 + 4 + 8 + 16 + 16;

    /// <summary>The schedules by id. Immutable, so it can be used on any thread.</summary>
    public ImmutableSortedDictionary<long, RecurringSchedule> Recurring { get; private set; } =
        ImmutableSortedDictionary<long, RecurringSchedule>.Empty;

    private bool TryCreate(ref FieldReader from, Offset id)
    {
        string name = from.ReadName(MaxNameLength);
        ReadOnlySpan<byte> rule = from.ReadBlob(int.MaxValue);
        UnixMillis dueAt = new(from.ReadNumber());
        byte[] batch = from.ReadBlob(int.MaxValue).ToArray();
        if (!from.IsBroken)
        {
            FollowClock();
            Set(new RecurringSchedule(id, name, rule.ToArray(), batch, dueAt, Wait(dueAt, id, batch), ScheduleKeys.BeforeFirst));
        }

        return !from.IsBroken;
    }

    /// <summary>Advances a schedule to its next run. Has no effect if it was deleted or has already advanced.</summary>
    private bool TryAdvanceRun(ref FieldReader from)
    {
        long id = from.ReadNumber();
        UnixMillis known = new(from.ReadNumber());
        UnixMillis dueAt = new(from.ReadNumber());
        UnixMillis waitsUntil = new(from.ReadNumber());
        UnixMillis ranAt = from.IsAtEnd ? UnixMillis.None : new UnixMillis(from.ReadNumber());
        if (
            !from.IsBroken
            && Recurring.TryGetValue(id, out RecurringSchedule? schedule)
            && schedule.DueAt == known
            && schedule.HasPendingRun
        )
        {
            Set(
                schedule with
                {
                    DueAt = dueAt,
                    Run = Wait(waitsUntil, schedule.Id, schedule.Batch),
                    RunBefore = schedule.Run,
                    LastRun = ranAt.IsNone ? schedule.LastRun : ranAt,
                }
            );
        }

        return !from.IsBroken;
    }

    /// <summary>Moves a schedule's next run earlier. Has no effect if it was deleted or its next run has changed.</summary>
    private bool TryRewindRun(ref FieldReader from)
    {
        long id = from.ReadNumber();
        UnixMillis known = new(from.ReadNumber());
        UnixMillis dueAt = new(from.ReadNumber());
        if (
            !from.IsBroken
            && Recurring.TryGetValue(id, out RecurringSchedule? schedule)
            && schedule.DueAt == known
            && schedule.HasPendingRun
        )
        {
            FollowClock();
            Remove(schedule.Run);
            scheduledCount--;
            Set(Recurring[id] with { DueAt = dueAt, Run = Wait(dueAt, schedule.Id, schedule.Batch) });
        }

        return !from.IsBroken;
    }

    private bool TryDelete(ref FieldReader from)
    {
        long id = from.ReadNumber();
        if (!from.IsBroken && Recurring.TryGetValue(id, out RecurringSchedule? schedule))
        {
            Recurring = Recurring.Remove(id);
            RemoveRuns(schedule);
        }

        return !from.IsBroken;
    }

    /// <summary>Sets the status of a schedule. Pausing or moving it removes its pending runs, and resuming adds the next one.</summary>
    private bool TryChange(ref FieldReader from)
    {
        string name = from.ReadName(MaxNameLength);
        UnixMillis dueAt = new(from.ReadNumber());
        RecurringSchedule? known = Recurring.Values.LastOrDefault(schedule => schedule.Name == name);
        ScheduleStatus status = ScheduleStatus.Read(ref from);
        if (from.IsBroken || known is null)
        {
            return !from.IsBroken;
        }

        RecurringSchedule changed = known.With(status);
        if (known.HasPendingRun && !changed.HasPendingRun)
        {
            RemoveRuns(known);
            changed = changed with { Run = ScheduleKeys.BeforeFirst, RunBefore = ScheduleKeys.BeforeFirst };
        }
        else if (changed.HasPendingRun && !known.HasPendingRun)
        {
            FollowClock();
            changed = changed with { DueAt = dueAt, Run = Wait(dueAt, known.Id, known.Batch) };
        }

        Set(changed);
        return true;
    }

    private void RemoveRuns(RecurringSchedule schedule)
    {
        foreach (PendingKey run in new[] { schedule.RunBefore, schedule.Run }.Where(run => run > Delivered))
        {
            Remove(run);
            scheduledCount--;
        }
    }

    private static bool HasStatus(ImmutableSortedDictionary<long, RecurringSchedule> recurring) =>
        recurring.Values.Any(static schedule => schedule.HasStatus);

    private PendingKey Wait(UnixMillis dueAt, Offset id, ReadOnlyMemory<byte> batch)
    {
        scheduledCount++;
        return Add(dueAt, id, batch);
    }

    private void Set(RecurringSchedule schedule) => Recurring = Recurring.SetItem(schedule.Id.Value, schedule);

    private static void WriteRecurring(IBufferWriter<byte> to, ImmutableSortedDictionary<long, RecurringSchedule> recurring)
    {
        bool hasStatus = HasStatus(recurring);
        to.WriteInt32(recurring.Count);
        foreach (RecurringSchedule schedule in recurring.Values)
        {
            to.WriteInt64(schedule.Id.Value);
            to.WriteName(schedule.Name);
            to.WriteBlob(schedule.Rule.Span);
            to.WriteBlob(schedule.Batch.Span);
            to.WriteInt64(schedule.DueAt.Value);
            foreach (PendingKey run in new[] { schedule.Run, schedule.RunBefore })
            {
                to.WriteInt64(run.First);
                to.WriteInt64(run.Second);
            }

            if (hasStatus)
            {
                schedule.Status.Write(to);
            }
        }
    }

    private void ReadRecurring(ref FieldReader from, short version)
    {
        long last = -1;
        for (int left = from.ReadCount(RecurringHead, int.MaxValue); left > 0; left--)
        {
            Offset id = new(from.ReadNumber());
            string name = from.ReadName(MaxNameLength);
            byte[] rule = from.ReadBlob(int.MaxValue).ToArray();
            byte[] batch = from.ReadBlob(int.MaxValue).ToArray();
            UnixMillis dueAt = new(from.ReadNumber());
            long runAt = from.ReadInt64();
            PendingKey run = new(runAt, runAt < 0 ? from.ReadInt64() : from.ReadNumber());
            PendingKey before = new(from.ReadInt64(), from.ReadInt64());
            RecurringSchedule schedule = new(id, name, rule, batch, dueAt, run, before);
            schedule = version > 1 ? schedule.With(ScheduleStatus.Read(ref from)) : schedule;
            if (from.IsBroken || id.Value <= last || (schedule.HasPendingRun ? run.First < 0 : run != ScheduleKeys.BeforeFirst))
            {
                from.Break();
                return;
            }

            Set(schedule);
            last = id.Value;
        }
    }
}
