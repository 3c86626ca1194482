using GoQueue.Core.Scheduling;
using GoQueue.Testing;

namespace GoQueue.Core.Tests.Scheduling;

public sealed class TaskWaitingTests
{
    /// <summary>
    /// Timers know whole milliseconds: a wait for the rest of one would end at once, and whoever looks at the clock and waits again would
    /// spin.
    /// </summary>
    [Fact]
    public async Task A_wait_of_less_than_a_millisecond_is_one()
    {
        TestClock time = new();
        Task waiting = new TaskCompletionSource().Task.WithinAsync(TimeSpan.FromMicroseconds(300), time, CancellationToken.None);

        Assert.False(waiting.IsCompleted);
        time.Advance(TimeSpan.FromMilliseconds(1));
        await Assert.ThrowsAsync<TimeoutException>(() => waiting);
    }
}
