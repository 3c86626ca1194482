using GoQueue.Testing;
using GoQueue.Threading;

namespace GoQueue.Broker.Tests;

public sealed class AsyncSignalTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    [Fact]
    public void Several_signals_end_one_wait_and_a_reset_discards_them()
    {
        AsyncSignal signal = new(runsInline: true);
        signal.Set();
        signal.Set();
        Assert.True(signal.WaitAsync().AsTask().IsCompleted);

        Task second = signal.WaitAsync().AsTask();
        Assert.False(second.IsCompleted);
        signal.Set();
        Assert.True(second.IsCompleted);

        signal.Set();
        signal.Reset();
        Assert.False(signal.WaitAsync().AsTask().IsCompleted);
    }

    [Fact]
    public async Task A_timed_wait_ends_on_the_given_clock_or_when_cancelled()
    {
        AsyncSignal signal = new();
        TestClock clock = new();
        using CancellationTokenSource cancellation = new();
        Task expiring = signal.WaitAsync(TimeSpan.FromHours(1), clock, cancellation.Token);
        Assert.False(expiring.IsCompleted);
        clock.Advance(TimeSpan.FromHours(1));
        await expiring.WaitAsync(Deadline);

        Task cancelled = signal.WaitAsync(TimeSpan.FromHours(1), clock, cancellation.Token);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled.WaitAsync(Deadline));
    }

    [Fact]
    public async Task No_signal_is_lost_between_two_threads()
    {
        AsyncSignal ping = new();
        AsyncSignal pong = new();
        ping.Set();

        await Task.WhenAll(Task.Run(() => RelayAsync(ping, pong)), Task.Run(() => RelayAsync(pong, ping))).WaitAsync(Deadline);

        Assert.True(ping.WaitAsync().AsTask().IsCompleted);

        static async Task RelayAsync(AsyncSignal from, AsyncSignal to)
        {
            for (int i = 0; i < 10_000; i++)
            {
                await from.WaitAsync();
                to.Set();
            }
        }
    }
}
