using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Storage.Directories;

namespace GoQueue.Broker.Health;

/// <summary>Measures the disk with one small write and fsync a second. Only the probe's own thread waits for the disk.</summary>
/// <remarks>
/// The age of a probe advances with the watchdog's ticks, so a paused or starved process does not mistake its own delay for the disk's.
/// The probe writes the agreed time and its complement, so that the node knows after a restart what time it has been.
/// </remarks>
internal sealed class DiskProbe(ILogDirectory data, ITurnScheduler prober, TimeProvider time, TimeSpan tick)
{
    public const string FileName = "disk-probe";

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

    /// <summary>Returns the time that the last probe wrote, or zero if it is unreadable.</summary>
    public static UnixMillis ReadTime(ILogDirectory directory)
    {
        try
        {
            using ILogFile? file = directory.Exists(FileName) ? directory.Open(FileName, writable: false) : null;
            Span<byte> bytes = stackalloc byte[2 * sizeof(long)];
            long value = file?.Read(0, bytes) == bytes.Length ? BinaryPrimitives.ReadInt64BigEndian(bytes) : 0;
            return new UnixMillis(value > 0 && ~value == BinaryPrimitives.ReadInt64BigEndian(bytes[sizeof(long)..]) ? value : 0);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return new UnixMillis(0); // The first probe reports the disk.
        }
    }

    /// <summary>Collects a finished probe, and starts the next one when it is due.</summary>
    /// <param name="includesPartitions">Also probes the directory of the partitions, which can be a volume of its own.</param>
    public async ValueTask TickAsync(TimeSpan elapsed, UnixMillis agreed, bool includesPartitions)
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
            running = prober.RunAsync(() => TryWrite(agreed.Value, includesPartitions) ? time.GetElapsedTime(started) : Failed);
        }
    }

    private static void Write(ILogDirectory directory, long value)
    {
        using ILogFile file = directory.Exists(FileName) ? directory.Open(FileName, writable: true) : directory.Create(FileName);
        Span<byte> bytes = stackalloc byte[2 * sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, value);
        BinaryPrimitives.WriteInt64BigEndian(bytes[sizeof(long)..], ~value);
        file.Write(0, bytes);
        file.Flush();
    }

    private bool TryWrite(long value, bool includesPartitions)
    {
        try
        {
            Write(data, value);
            if (includesPartitions && data.Exists(Partitions))
            {
                ILogDirectory partitions = data.Subdirectory(Partitions);
                Write(partitions, value);
                partitions.Delete(FileName);
            }

            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure is DiskFullException or { InnerException: DiskFullException }; // a full disk still responds
        }
    }
}
