using System.Diagnostics;

namespace GoQueue.Harness;

/// <summary>Waiting for a condition, with a deadline.</summary>
internal static class Wait
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>Waits until <paramref name="isSo"/> returns true, and returns the elapsed time.</summary>
    /// <exception cref="HarnessException">The wait timed out. The message includes <paramref name="what"/>.</exception>
    public static async Task<TimeSpan> UntilAsync(string what, TimeSpan timeout, Func<Task<bool>> isSo, CancellationToken cancellationToken)
    {
        long began = Stopwatch.GetTimestamp();
        while (true)
        {
            if (await isSo())
            {
                return Stopwatch.GetElapsedTime(began);
            }

            if (Stopwatch.GetElapsedTime(began) > timeout)
            {
                throw new HarnessException($"not within {timeout.TotalSeconds:0.#} s: {what}");
            }

            await Task.Delay(Pause, cancellationToken);
        }
    }
}
