using GoQueue.Core;
using GoQueue.Partitions.Schedule;

namespace GoQueue.Partitions.Tests;

/// <content>Leaders whose clocks are wrong for long (DL6).</content>
public sealed partial class ScheduleTests
{
    /// <summary>
    /// Goal: a leader whose clock was a year ahead has delivered too much, and holds up nothing that is due later. Method: the right clock
    /// stands in the records behind that delivery.
    /// </summary>
    [Fact]
    public void DL6_what_is_due_soon_does_not_wait_for_the_time_of_a_clock_that_was_ahead()
    {
        const long Year = 31_536_000_000;
        Log log = new();
        long early = log.Schedule(Now.Value + Year, "early");
        long far = log.Schedule(Now.Value + (2 * Year), "far");
        ScheduledMessage gone = log.Find(early);
        log.Deliver(1);

        long soon = log.Schedule(Now.Value + 1000, "soon");
        Assert.Equal([soon, far], log.Waiting());
        Assert.Equal(Now.Value + 1000, log.Find(soon).DueAt.Value);
        // delivered before the clock was right again
        Assert.False(log.State.Schedule.HadEffect(new Offset(log.Append(ScheduleRecords.Cancelled(gone, Now)))));
        log.Restart();
        Assert.Equal([soon, far], log.Waiting());
        log.Append(ScheduleRecords.Moved(log.Find(far), new UnixMillis(Now.Value + 2000), Now));
        log.Deliver(2);
        Assert.Empty(log.Waiting());
        Assert.Equal(0, log.State.Schedule.Count);
    }

    /// <summary>
    /// Goal: whatever clocks do, each message leaves once, and none waits for long behind its time. Method: random changes and deliveries
    /// by clocks that jump, against the messages that were left.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [Trait("Speed", "Slow")]
    public void DL6_messages_leave_once_by_clocks_that_jump_to_and_fro(int seed)
    {
        Random random = new(seed);
        Log log = new();
        Dictionary<long, long> left = []; // due times
        long now = Now.Value;
        for (int step = 0; step < 400; step++)
        {
            now += random.Next(40) == 0 ? random.Next(-10_000_000, 10_000_000) : random.Next(1000);
            UnixMillis clock = new(now);
            int choice = random.Next(10);
            if (choice < 6 || left.Count == 0)
            {
                long due = now + random.Next(-1000, 20_000_000);
                left[
                    log.Append(
                        ScheduleRecords.Scheduled([(new UnixMillis(due), log.Message(new string('m', random.Next(100_000)), null))], clock)
                    )
                ] = due;
            }
            else if (choice < 8)
            {
                ScheduledMessage some = log.Find(left.Keys.ElementAt(random.Next(left.Count)));
                long due = now + random.Next(20_000_000);
                log.Append(choice == 6 ? ScheduleRecords.Cancelled(some, clock) : ScheduleRecords.Moved(some, new UnixMillis(due), clock));
                left.Remove(some.Id.Value);
                if (choice == 7)
                {
                    left[some.Id.Value] = due;
                }
            }
            else if (log.Waiting().Count(id => log.Find(id).DueAt.Value <= now) is > 0 and int isDue)
            {
                foreach (long id in log.Waiting().Take(isDue).ToArray())
                {
                    left.Remove(id);
                }

                log.Deliver(isDue);
            }

            Assert.Equal(left.Keys.Order(), log.Waiting().Order());
            Assert.Equal(left.Count, log.State.Schedule.Count);
            if (choice < 6)
            {
                // What came by the clock that is right now waits for its own time, give or take what two leaders may differ by.
                Assert.InRange(
                    log.Find(left.Keys.Max()).DueAt.Value,
                    left[left.Keys.Max()],
                    Math.Max(left[left.Keys.Max()], now + SchedulePart.MaxAheadMillis + 1)
                );
            }

            if (random.Next(50) == 0)
            {
                log.Restart();
            }
        }
    }

    /// <summary>
    /// A message that is due at once by the right clock is published while the wrong one counts, and waits behind what that has delivered.
    /// It gets its own time when the clock is right, and can be cancelled before and after.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void DL6_what_had_to_wait_behind_the_wrong_time_gets_its_own(bool isCancelled)
    {
        const long Year = 31_536_000_000;
        UnixMillis wrong = new(Now.Value + Year);
        Log log = new();
        log.Append(ScheduleRecords.Scheduled([(new UnixMillis(Now.Value + Year), log.Message("early", null))], Now));
        log.Deliver(1);
        long late = log.Append(ScheduleRecords.Scheduled([(Now, log.Message("late", null))], wrong));
        ScheduledMessage known = log.Find(late);
        Assert.True(known.DueAt > wrong);

        long next = log.Append(ScheduleRecords.Scheduled([(new UnixMillis(Now.Value + 1000), log.Message("next", null))], Now));
        Assert.Equal([late, next], log.Waiting());
        log.Restart();
        if (isCancelled)
        {
            Assert.True(log.State.Schedule.HadEffect(new Offset(log.Append(ScheduleRecords.Cancelled(known, Now)))));
            Assert.Equal([next], log.Waiting());
            return;
        }

        log.Deliver(1);
        Assert.Equal([next], log.Waiting());
        Assert.False(log.State.Schedule.HadEffect(new Offset(log.Append(ScheduleRecords.Cancelled(known, Now)))));
        Assert.Equal(1, log.State.Schedule.Count);
    }
}
