using System.Globalization;
using GoQueue.Platform;

namespace GoQueue.Cli.Bench;

/// <summary>The time of all CPUs since boot, in ticks. Steal time does not count as idle.</summary>
internal readonly record struct MachineTime(long Idle, long Total)
{
    /// <summary>Returns null if the operating system does not provide the values.</summary>
    public static MachineTime? Read()
    {
        if (ProcFiles.ReadCpuTimes() is not { } line)
        {
            return null;
        }

        // cpu  user nice system idle iowait irq softirq steal guest guest_nice; the guests' are in the first two
        long[] ticks =
        [
            .. line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Skip(1)
                .Take(8)
                .Select(static field => long.Parse(field, CultureInfo.InvariantCulture)),
        ];
        return new MachineTime(ticks[3] + ticks[4], ticks.Sum());
    }

    /// <summary>Returns CPU utilization in percent; 100 means that no CPU was idle.</summary>
    public double BusyPercentSince(MachineTime before) => 100 * (1 - ((Idle - before.Idle) / Math.Max(1.0, Total - before.Total)));
}
