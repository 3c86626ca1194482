using GoQueue.Testing;

namespace GoQueue.Core.Tests.Scheduling;

/// <summary>The clock that tests of several threads go by.</summary>
public sealed class TestClockTests
{
    [Fact]
    public void Two_threads_may_end_a_timer_at_one_time()
    {
        TestClock clock = new();
        for (int i = 0; i < 20_000; i++)
        {
            ITimer timer = clock.CreateTimer(static _ => { }, null, TimeSpan.FromSeconds(1), Timeout.InfiniteTimeSpan);
            Parallel.Invoke(timer.Dispose, timer.Dispose);
            Assert.False(timer.Change(TimeSpan.Zero, TimeSpan.Zero));
        }
    }
}
