namespace GoQueue.Platform;

/// <summary>Reads the <c>/proc</c> file system of Linux. Each method returns null on other systems or if its file is unreadable.</summary>
public static class ProcFiles
{
    /// <summary>Returns the line with the total times of all CPUs.</summary>
    public static string? ReadCpuTimes() => FirstLine("/proc/stat");

    public static string? ReadCpuModel() => FirstLine("/proc/cpuinfo", "model name")?.Split(':', 2)[^1].Trim();

    public static string? ReadKernelRelease() => FirstLine("/proc/sys/kernel/osrelease");

    /// <summary>Returns the line with the soft and hard limits of open files.</summary>
    public static string? ReadOpenFileLimits() => FirstLine("/proc/self/limits", "Max open files");

    public static string? ReadThreadName(int id) => FirstLine($"/proc/self/task/{id}/comm")?.TrimEnd();

    public static int? CountOpenFiles() => Read<int?>(static () => Directory.EnumerateFileSystemEntries("/proc/self/fd").Count());

    private static string? FirstLine(string path, string prefix = "") =>
        Read(() => File.ReadLines(path).FirstOrDefault(line => line.StartsWith(prefix, StringComparison.Ordinal)));

    private static T? Read<T>(Func<T> read)
    {
        try
        {
            return OperatingSystem.IsLinux() ? read() : default;
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return default;
        }
    }
}
