using System.Globalization;

namespace GoQueue.Server.Runtime;

/// <summary>Whether the processors of the machine are busy, with this node or with anything else. Looks only when it is asked, so an idle node pays nothing. Any thread.</summary>
/// <param name="time">Spaces the looks.</param>
/// <param name="readTimes">As <see cref="ReadTimes"/>.</param>
internal sealed class ProcessorLoad(TimeProvider time, Func<string?> readTimes)
{
    private const string TimesPath = "/proc/stat";
    private const int BusyPercent = 70;

    /// <summary>The kernel counts in steps of 10 ms.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly Lock gate = new();
    private long lookedAt = time.GetTimestamp();
    private (long Idle, long All) seen;
    private volatile bool isBusy;

    /// <summary>The line of the kernel with the times of all processors; null where there is none to be had.</summary>
    public static string? ReadTimes()
    {
        try
        {
            return OperatingSystem.IsLinux() ? File.ReadLines(TimesPath).FirstOrDefault() : null;
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Between the last two looks; false when the system does not say.</summary>
    public bool IsBusy()
    {
        if (time.GetElapsedTime(Volatile.Read(ref lookedAt)) >= Interval && gate.TryEnter())
        {
            try
            {
                Volatile.Write(ref lookedAt, time.GetTimestamp());
                (long idle, long all) = Parse(readTimes());
                isBusy = seen.All > 0 && all > seen.All && (idle - seen.Idle) * 100 <= (all - seen.All) * (100 - BusyPercent);
                seen = (idle, all);
            }
            finally
            {
                gate.Exit();
            }
        }

        return isBusy;
    }

    /// <summary>After the name: user, nice, system, idle, waiting for a disk, two of interrupts, and withheld by the host.</summary>
    private static (long Idle, long All) Parse(string? line)
    {
        long[] ticks = [.. (line ?? string.Empty).Split(' ', StringSplitOptions.RemoveEmptyEntries).Skip(1).Take(8).Select(static field => long.TryParse(field, CultureInfo.InvariantCulture, out long count) ? count : 0)];
        return ticks.Length < 5 ? default : (ticks[3] + ticks[4], ticks.Sum());
    }
}
