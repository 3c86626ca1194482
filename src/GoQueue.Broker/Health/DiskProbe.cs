using GoQueue.Broker.Registration;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.Health;

/// <summary>Measures the disk with one small write and fsync a second. Only the probe's own thread waits for the disk.</summary>
/// <remarks>
/// The age of a probe advances with the watchdog's ticks, so a paused or starved process does not mistake its own delay for the disk's.
/// The probe renews the <see cref="StoredTime"/>.
/// </remarks>
internal sealed class DiskProbe(ILogDirectory data, StoredTime stored, ITurnScheduler prober, TimeProvider time, TimeSpan tick)
{
    private const string Partitions = "partitions";

    /// <summary>The latency of a probe that failed.</summary>
    private static readonly TimeSpan Failed = TimeSpan.FromHours(1);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly TimeSpan[] latest = new TimeSpan[3]; // newest first
    private Task<TimeSpan>? running;
    private TimeSpan age = Interval;

    /// <summary>How long the running probe has been waiting.</summary>
    public TimeSpan Pending => running is null ? TimeSpan.Zero : age;

    /// <summary>The latency that the last two probes both exceeded, so that one slow write does not count.</summary>
    public TimeSpan Sustained => latest[0] < latest[1] ? latest[0] : latest[1];

    /// <summary>The highest latency of the running probe and the last three.</summary>
    public TimeSpan Worst => latest.Append(Pending).Max();

    public bool IsFailing => Sustained == Failed;

    /// <summary>Collects a finished probe, and starts the next one when it is due.</summary>
    /// <param name="includesPartitions">Also probes the directory of the partitions, which can be a volume of its own.</param>
    public async ValueTask TickAsync(TimeSpan elapsed, UnixMillis? agreed, bool includesPartitions)
    {
        age += elapsed;
        if (running is { IsCompleted: true })
        {
            TimeSpan measured = await running;
            Array.Copy(latest, 0, latest, 1, latest.Length - 1);
            latest[0] = measured == Failed || measured < age + tick ? measured : age + tick;
            running = null;
        }

        if (running is null && age >= Interval)
        {
            long started = time.GetTimestamp();
            age = TimeSpan.Zero;
            running = prober.RunAsync(() => TryWrite(agreed, includesPartitions) ? time.GetElapsedTime(started) : Failed);
        }
    }

    private bool TryWrite(UnixMillis? agreed, bool includesPartitions)
    {
        try
        {
            stored.Renew(data, agreed);
            if (includesPartitions && data.Exists(Partitions))
            {
                ILogDirectory partitions = data.Subdirectory(Partitions);
                StoredTime.Write(partitions, 0);
                partitions.Delete(StoredTime.FileName);
            }

            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure is DiskFullException or { InnerException: DiskFullException }; // a full disk still responds
        }
    }
}
