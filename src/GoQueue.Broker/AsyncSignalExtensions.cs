using GoQueue.Threading;

namespace GoQueue.Broker;

/// <summary>The timed wait of the broker's loops. It resumes on the caller's scheduler, as the simulator requires.</summary>
internal static class AsyncSignalExtensions
{
    /// <summary>The resolution of timers. A shorter wait would end immediately, and the loop would spin.</summary>
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(1);

    /// <summary>Waits for a signal or the timeout. A timeout that races with a signal can end the next wait early.</summary>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public static async Task WaitAsync(this AsyncSignal signal, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        if (timeout <= TimeSpan.Zero)
        {
            signal.Set();
        }

        TimeSpan due = timeout > Shortest ? timeout : Shortest;
        using CancellationTokenRegistration registration = cancellationToken.UnsafeRegister(Wake, signal);
        using ITimer timer = time.CreateTimer(Wake, signal, due, Timeout.InfiniteTimeSpan);
        await signal.WaitAsync();
        cancellationToken.ThrowIfCancellationRequested();

        static void Wake(object? state) => ((AsyncSignal)state!).Set();
    }
}
