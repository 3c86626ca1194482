using GoQueue.Broker.Delayed.Operations;
using GoQueue.Core;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Broker.Delayed.Recurring;

/// <summary>The due messages delivered in one write, and the next runs of the recurring schedules among them.</summary>
/// <param name="Runs">The next runs of schedules whose run is delivered.</param>
/// <param name="Next">When to check again.</param>
internal sealed record DueChunk(IReadOnlyList<ScheduledMessage> Messages, IReadOnlyList<NextRun> Runs, UnixMillis Next)
{
    /// <summary>Runs overdue by more than this are coalesced into the most recent one. Exceeds the leader failover time.</summary>
    public static readonly TimeSpan MissedAfter = TimeSpan.FromMinutes(5);

    /// <param name="unknownZone">Called for each schedule whose time zone this node does not know.</param>
    public static DueChunk Of(ScheduleView view, UnixMillis now, Action<RecurringSchedule> unknownZone)
    {
        if (view.Recurring.IsEmpty)
        {
            return new DueChunk(view.Messages, [], view.Next);
        }

        List<ScheduledMessage> messages = [];
        List<NextRun> runs = [];
        // The earliest run that this chunk adds. The chunk must end before it, because a delivery covers every entry up to its last
        // message.
        PendingKey end = PendingKey.Highest;
        foreach (ScheduledMessage message in view.Messages)
        {
            PendingKey key = ScheduleKeys.ByTime(message.DueAt, message.Id);
            if (key >= end)
            {
                return new DueChunk(messages, runs, message.DueAt);
            }

            if (!view.Recurring.TryGetValue(message.Id.Value, out RecurringSchedule? schedule))
            {
                messages.Add(message);
                continue;
            }

            PendingKey next = schedule.Run;
            UnixMillis run = message.DueAt;
            if (schedule.Run == key)
            {
                (run, UnixMillis after) = Follow(schedule, now, unknownZone);
                UnixMillis waitsUntil = new(Math.Max(after.Value, key.First + 1)); // the schedule may lag the messages already delivered
                runs.Add(new NextRun(schedule, after, waitsUntil));
                next = ScheduleKeys.ByTime(waitsUntil, schedule.Id);
            }

            messages.Add(message with { RunAt = run });
            end = next < end ? next : end;
        }

        return new DueChunk(messages, runs, end.First < view.Next.Value ? new UnixMillis(end.First) : view.Next);
    }

    /// <summary>Returns the run to deliver now and the run after it.</summary>
    private static (UnixMillis Run, UnixMillis Next) Follow(
        RecurringSchedule schedule,
        UnixMillis now,
        Action<RecurringSchedule> unknownZone
    )
    {
        Recurrence recurrence = Recurrence.Of(ScheduleRules.Read(schedule.Rule.Span), out bool isZoneKnown);
        if (!isZoneKnown)
        {
            unknownZone(schedule);
        }

        UnixMillis run =
            now.Value - schedule.DueAt.Value > (long)MissedAfter.TotalMilliseconds
                ? recurrence.Newest(schedule.DueAt, now)
                : schedule.DueAt;
        UnixMillis next = recurrence.Next(run) ?? new UnixMillis(Core.Records.DeliveredMessages.LatestDue - 1);
        return (run, next);
    }
}
