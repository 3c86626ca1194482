using System.Diagnostics;
using GoQueue.Cli.Failures;
using GoQueue.Platform;
using Microsoft.Win32.SafeHandles;

namespace GoQueue.Cli.Bench;

/// <summary>
/// Measures the disk's raw speed in the same minute as a benchmark by repeatedly appending and fsyncing 4 KiB. Results that depend on fsync
/// on a shared machine are not comparable without this baseline.
/// </summary>
internal sealed record FlushProbe(long Flushes, double P50Millis, double P99Millis, double MaxMillis, double FlushesPerSecond)
{
    public static readonly TimeSpan Length = TimeSpan.FromSeconds(5);

    private const int WriteBytes = 4096;

    /// <summary>Runs for <paramref name="length"/> on a temporary file in <paramref name="folder"/>, which is removed again.</summary>
    public static FlushProbe Run(string folder, TimeSpan length, CancellationToken cancel)
    {
        try
        {
            Directory.CreateDirectory(folder);
            string path = Path.Combine(folder, $".goqueue-flush-probe-{Environment.ProcessId}");
            using SafeFileHandle file = File.OpenHandle(path, FileMode.Create, FileAccess.Write, FileShare.None, FileOptions.DeleteOnClose);
            return Measure(file, length, cancel);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw CommandFailure.Refused(
                $"the fsync probe cannot write to {folder}: {e.Message}",
                "specify a directory on the broker's disk with --probe DIR, or omit --probe",
                e
            );
        }
    }

    private static FlushProbe Measure(SafeFileHandle file, TimeSpan length, CancellationToken cancel)
    {
        byte[] block = new byte[WriteBytes];
        Random.Shared.NextBytes(block);
        LatencyHistogram histogram = new();
        long start = Stopwatch.GetTimestamp();
        long position = 0;
        while (Stopwatch.GetElapsedTime(start) < length && !cancel.IsCancellationRequested)
        {
            long before = Stopwatch.GetTimestamp();
            RandomAccess.Write(file, block, position);
            NativeFiles.Flush(file);
            histogram.Record((long)Stopwatch.GetElapsedTime(before).TotalNanoseconds);
            position += WriteBytes;
        }

        double seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        return new FlushProbe(
            histogram.Count,
            histogram.PercentileNanos(50) / 1e6,
            histogram.PercentileNanos(99) / 1e6,
            histogram.MaxNanos / 1e6,
            histogram.Count / seconds
        );
    }
}
