using System.Reflection;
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

    /// <summary>The server has no synchronization context, so the waits run on the thread pool.</summary>
    [Fact]
    public Task A_wait_that_has_ended_leaves_nothing_registered_with_the_other_task() =>
        Task.Run(static () =>
        {
            TaskCompletionSource longLived = new();
            for (int i = 0; i < 100; i++)
            {
                TaskCompletionSource change = new();
                Task either = TaskWaiting.EitherAsync(change.Task, longLived.Task);
                change.SetResult();
                Assert.True(either.IsCompleted);
            }

            object? registered = typeof(Task)
                .GetField("m_continuationObject", BindingFlags.Instance | BindingFlags.NonPublic)!
                .GetValue(longLived.Task);
            Assert.Equal(0, (registered as IEnumerable<object?>)?.Count(static one => one is not null) ?? 0);
        });
}
