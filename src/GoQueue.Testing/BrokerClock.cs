namespace GoQueue.Testing;

/// <summary>
/// The clock for message delays and timeouts. It runs at system speed and can be advanced, which fires all timers that become due.
/// <see cref="Wall"/> reports the same time of day but has real-time timers, for connection and process timeouts.
/// </summary>
internal sealed class BrokerClock : TimeProvider
{
    private readonly Lock gate = new();
    private readonly HashSet<Alarm> alarms = [];
    private readonly TimeSpan difference; // The initial offset from the system time.
    private long aheadTicks;

    /// <param name="now">The initial time; null for the system time.</param>
    public BrokerClock(DateTimeOffset? now)
    {
        difference = now is { } begin ? begin - System.GetUtcNow() : TimeSpan.Zero;
        Wall = new WallClock(this);
    }

    public TimeProvider Wall { get; }

    public override long TimestampFrequency => System.TimestampFrequency;

    private TimeSpan Ahead => new(Volatile.Read(ref aheadTicks));

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow() + difference + Ahead;

    public override long GetTimestamp() => System.GetTimestamp() + (long)(Ahead.TotalSeconds * TimestampFrequency);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Alarm alarm = new(this, callback, state);
        alarm.Change(dueTime, period);
        return alarm;
    }

    public void Advance(TimeSpan time)
    {
        Alarm[] set;
        lock (gate)
        {
            aheadTicks += time.Ticks;
            set = [.. alarms];
        }

        Array.ForEach(set, static alarm => alarm.SetAgain());
    }

    private sealed class WallClock(BrokerClock clock) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => clock.GetUtcNow();
    }

    /// <summary>A system timer that is rescheduled when the clock advances.</summary>
    private sealed class Alarm : ITimer
    {
        private readonly BrokerClock clock;
        private readonly ITimer timer;
        private TimeSpan? dueAt; // Guarded by the clock's gate. Null if the timer is not armed.
        private TimeSpan period;

        public Alarm(BrokerClock clock, TimerCallback callback, object? state)
        {
            this.clock = clock;
            timer = System.CreateTimer(
                _ =>
                {
                    if (TryFire())
                    {
                        callback(state);
                    }
                },
                null,
                Timeout.InfiniteTimeSpan,
                Timeout.InfiniteTimeSpan
            );
        }

        private TimeSpan Now => clock.GetElapsedTime(0);

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (clock.gate)
            {
                this.period = period;
                Set(dueTime == Timeout.InfiniteTimeSpan ? null : Now + dueTime);
                return timer.Change(dueTime, period);
            }
        }

        public void SetAgain()
        {
            lock (clock.gate)
            {
                if (dueAt is { } at)
                {
                    timer.Change(at > Now ? at - Now : TimeSpan.Zero, period);
                }
            }
        }

        public void Dispose()
        {
            lock (clock.gate)
            {
                Set(null);
            }

            timer.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        /// <summary>
        /// Returns true once each time the timer is armed, even if the system timer expires while the clock is being advanced.
        /// </summary>
        private bool TryFire()
        {
            lock (clock.gate)
            {
                bool isSet = dueAt is not null;
                Set(isSet && period > TimeSpan.Zero ? Now + period : null);
                return isSet;
            }
        }

        private void Set(TimeSpan? at)
        {
            dueAt = at;
            _ = at is null ? clock.alarms.Remove(this) : clock.alarms.Add(this);
        }
    }
}
