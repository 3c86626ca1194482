using System.Globalization;
using GoQueue.Platform;

namespace GoQueue.Server.Runtime;

/// <summary>
/// Reports whether the machine's CPUs are busy, from any process. Samples only on demand, so an idle node has no overhead. Thread-safe.
/// </summary>
/// <param name="time">Limits the sampling rate.</param>
/// <param name="readTimes">Reads the CPU times; see <see cref="ProcFiles.ReadCpuTimes"/>.</param>
internal sealed class CpuLoad(TimeProvider time, Func<string?> readTimes)
{
    private const int BusyPercent = 70;

    /// <summary>The minimum sampling interval. The kernel counts in ticks of 10 ms.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly Lock gate = new();
    private long sampledAt = time.GetTimestamp();
    private (long Idle, long All) seen;
    private volatile bool isBusy;

    /// <summary>Returns whether the CPUs were busy between the last two samples; false if unknown.</summary>
    public bool IsBusy()
    {
        if (time.GetElapsedTime(Volatile.Read(ref sampledAt)) >= Interval && gate.TryEnter())
        {
            try
            {
                Volatile.Write(ref sampledAt, time.GetTimestamp());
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

    /// <summary>Parses the fields after the name: user, nice, system, idle, iowait, irq, softirq and steal.</summary>
    private static (long Idle, long All) Parse(string? line)
    {
        long[] ticks =
        [
            .. (line ?? string.Empty)
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Skip(1)
                .Take(8)
                .Select(static field => long.TryParse(field, CultureInfo.InvariantCulture, out long count) ? count : 0),
        ];
        return ticks.Length < 5 ? default : (ticks[3] + ticks[4], ticks.Sum());
    }
}
