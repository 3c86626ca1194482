using System.Diagnostics;

namespace GoQueue.Chaos.Nemesis;

/// <summary>
/// Throttles a node's disk to kilobytes per second in the block layer. Verified by timing an fsynced write in the same cgroup.
/// </summary>
internal sealed class SlowDisk(TestBed bed, Random random, int kibibytesPerSecond) : NodeFault(bed, random, 1)
{
    private static readonly TimeSpan Slow = TimeSpan.FromSeconds(0.5);

    protected override Task InjectAsync(CancellationToken cancellationToken)
    {
        Victims[0].Group!.LimitDisk(Victims[0].Disk!.Number, kibibytesPerSecond << 10);
        return Task.CompletedTask;
    }

    public override async Task<string?> VerifyEffectAsync(CancellationToken cancellationToken)
    {
        // The limit applies to the cgroup, so the probe must run in it. It queues together with the node's writes.
        string[] into = [.. Victims[0].Group!.Into()];
        string probe = Path.Combine(Victims[0].Disk!.Folder, "slow-probe");
        long began = Stopwatch.GetTimestamp();
        Machine.ToolResult wrote = await Machine.Tool.TryAsync(
            into[0],
            [.. into[1..], "dd", "if=/dev/zero", $"of={probe}", "bs=1k", $"count={kibibytesPerSecond}", "conv=fdatasync"]
        );
        TimeSpan took = Stopwatch.GetElapsedTime(began);
        return took >= Slow ? null
            : wrote.IsOk ? $"{kibibytesPerSecond} KiB were flushed on the disk of {Target} in {took.TotalMilliseconds:0} ms"
            : $"the disk of {Target} could not be probed: {wrote.Errors.Trim()}";
    }

    protected override Task HealAsync(CancellationToken cancellationToken)
    {
        Victims[0].Group!.LimitDisk(Victims[0].Disk!.Number, null);
        return Task.CompletedTask;
    }
}
