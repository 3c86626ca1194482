using Microsoft.Extensions.Time.Testing;

namespace GoQueue.Testing;

/// <summary>
/// A clock that tests move while others work by it. The timers of <see cref="FakeTimeProvider"/> itself fail with a
/// <see cref="NullReferenceException"/> when two threads end one at the same time, as a <c>Task.Delay</c> does that is over before its
/// timer has been kept.
/// </summary>
public sealed class TestClock : FakeTimeProvider
{
    /// <summary>Told the time of each timer before it is made: where a thread may be held up.</summary>
    public Action<TimeSpan>? BeforeTimer { get; set; }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        BeforeTimer?.Invoke(dueTime);
        return new SharedTimer(base.CreateTimer(callback, state, dueTime, period));
    }

    /// <summary>Ended once, and not while it is changed. Holds no lock while the clock works: that may run callbacks.</summary>
    private sealed class SharedTimer(ITimer timer) : ITimer
    {
        private readonly Lock gate = new();
        private int changing;
        private bool isEnded;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (gate)
            {
                if (isEnded)
                {
                    return false;
                }

                changing++;
            }

            try
            {
                return timer.Change(dueTime, period);
            }
            finally
            {
                Leave(isEnd: false);
            }
        }

        public void Dispose() => Leave(isEnd: true);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }

        private void Leave(bool isEnd)
        {
            lock (gate)
            {
                if (isEnd && isEnded)
                {
                    return;
                }

                isEnded |= isEnd;
                changing -= isEnd ? 0 : 1;
                if (!isEnded || changing > 0)
                {
                    return;
                }
            }

            timer.Dispose();
        }
    }
}
