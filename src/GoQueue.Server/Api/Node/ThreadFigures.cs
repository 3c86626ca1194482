using System.Diagnostics;
using GoQueue.Platform;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Node;

/// <summary>Reports per-thread resource usage, to reveal spinning or hung threads.</summary>
internal static class ThreadFigures
{
    /// <summary>Returns the threads in descending order of CPU time.</summary>
    public static IEnumerable<V1.ThreadFigures> Read()
    {
        using Process process = Process.GetCurrentProcess();
        List<V1.ThreadFigures> threads = [];
        foreach (ProcessThread thread in process.Threads)
        {
            try
            {
                threads.Add(
                    new V1.ThreadFigures
                    {
                        Id = thread.Id,
                        Name = ProcFiles.ReadThreadName(thread.Id) ?? string.Empty,
                        State = thread.ThreadState.ToString().ToLowerInvariant(),
                        CpuMs = (long)thread.TotalProcessorTime.TotalMilliseconds,
                    }
                );
            }
            catch (Exception ended) when (ended is InvalidOperationException or IOException or System.ComponentModel.Win32Exception)
            {
                // The thread exited during inspection.
            }
        }

        return threads.OrderByDescending(static thread => thread.CpuMs);
    }
}
