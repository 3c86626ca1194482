using System.Diagnostics;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Node;

/// <summary>What each thread of this process has used, so that one that spins or hangs shows.</summary>
internal static class ThreadFigures
{
    /// <summary>Those that used most first.</summary>
    public static IEnumerable<V1.ThreadFigures> Read()
    {
        using Process process = Process.GetCurrentProcess();
        List<V1.ThreadFigures> threads = [];
        foreach (ProcessThread thread in process.Threads)
        {
            try
            {
                threads.Add(new V1.ThreadFigures
                {
                    Id = thread.Id,
                    Name = NameOf(thread.Id),
                    State = thread.ThreadState.ToString().ToLowerInvariant(),
                    CpuMs = (long)thread.TotalProcessorTime.TotalMilliseconds,
                });
            }
            catch (Exception ended) when (ended is InvalidOperationException or IOException or System.ComponentModel.Win32Exception)
            {
                // It ended while it was looked at.
            }
        }

        return threads.OrderByDescending(static thread => thread.CpuMs);
    }

    private static string NameOf(int id) => $"/proc/self/task/{id}/comm" is var path && File.Exists(path) ? File.ReadAllText(path).TrimEnd() : string.Empty;
}
