using System.Diagnostics;

namespace GoQueue.Cli.Bench;

/// <summary>A process's resource usage so far. Allocated bytes are available only for the current process.</summary>
internal readonly record struct ProcessUsage(TimeSpan Processor, long AllocatedBytes, long ResidentBytes)
{
    /// <summary>This process.</summary>
    public static ProcessUsage OfThis()
    {
        using Process self = Process.GetCurrentProcess();
        return new ProcessUsage(self.TotalProcessorTime, GC.GetTotalAllocatedBytes(), self.WorkingSet64);
    }

    /// <summary>
    /// Returns the usage of another local process (the broker, from <c>--server-pid</c>), or null if it has exited or is inaccessible.
    /// </summary>
    public static ProcessUsage? Of(int processId)
    {
        try
        {
            using Process process = Process.GetProcessById(processId);
            return new ProcessUsage(process.TotalProcessorTime, 0, process.WorkingSet64);
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException or System.ComponentModel.Win32Exception)
        {
            return null;
        }
    }
}
