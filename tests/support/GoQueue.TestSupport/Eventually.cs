using System.Diagnostics;

namespace GoQueue.Testing;

/// <summary>Waiting on a condition with a deadline; timing never decides, only a condition that stays false does.</summary>
public static class Eventually
{
    /// <summary>The deadline for starting a server that is not precompiled. It needs seconds of CPU time, and shares the CPUs with other suites.</summary>
    public static readonly TimeSpan ProcessStart = TimeSpan.FromMinutes(3);

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ShortDeadline = TimeSpan.FromSeconds(20);

    /// <exception cref="TimeoutException">The condition stayed false for a minute.</exception>
    public static Task TrueAsync(Func<bool> condition, string what) => TrueAsync(() => Task.FromResult(condition()), what);

    /// <exception cref="TimeoutException">The condition stayed false for a minute.</exception>
    public static Task TrueAsync(Func<Task<bool>> condition, string what) => WaitAsync(condition, what, Deadline);

    /// <exception cref="TimeoutException">The condition stayed false until the deadline.</exception>
    public static Task TrueAsync(Func<bool> condition, string what, TimeSpan deadline) =>
        WaitAsync(() => Task.FromResult(condition()), what, deadline);

    /// <summary>Waits for a condition that a timeout of the product could also make true within a minute.</summary>
    /// <exception cref="TimeoutException">The condition stayed false for 20 seconds.</exception>
    public static Task SoonAsync(Func<bool> condition, string what) => TrueAsync(condition, what, ShortDeadline);

    private static async Task WaitAsync(Func<Task<bool>> condition, string what, TimeSpan deadline)
    {
        Stopwatch watch = Stopwatch.StartNew();
        while (!await condition())
        {
            if (watch.Elapsed > deadline)
            {
                throw new TimeoutException($"never became true: {what}");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(5));
        }
    }
}
