using System.Diagnostics;

namespace GoQueue.Chaos.Nemesis;

/// <summary>Reads process state from /proc.</summary>
internal static class Processes
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns whether the process exists and is not a zombie.</summary>
    public static bool IsThere(int process) => State(process) is not (null or 'Z' or 'X');

    /// <summary>Returns the state code (T if stopped by a signal), or null if the process does not exist.</summary>
    public static char? State(int process)
    {
        try
        {
            string text = File.ReadAllText($"/proc/{process}/stat");
            int end = text.LastIndexOf(')'); // the name before it may hold anything
            return end >= 0 && end + 2 < text.Length ? text[end + 2] : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>
    /// Waits for a process to stop, which takes a while if it is starved of CPU. Returns null on success, otherwise its state.
    /// </summary>
    public static async Task<string?> CheckStoppedAsync(int process, CancellationToken cancellationToken)
    {
        for (long told = Stopwatch.GetTimestamp(); State(process) != 'T'; await Task.Delay(10, cancellationToken))
        {
            if (Stopwatch.GetElapsedTime(told) > StopTimeout)
            {
                return $"process {process} is in state {State(process)}";
            }
        }

        return null;
    }
}
