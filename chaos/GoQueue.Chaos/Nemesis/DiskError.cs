namespace GoQueue.Chaos.Nemesis;

/// <summary>
/// Makes all I/O on a running node's disk fail with EIO, which also loses unsynced data. Healing kills the node if it is still running,
/// remounts the disk and restarts the node.
/// </summary>
internal sealed class DiskError(TestBed bed, Random random) : NodeFault(bed, random, 1)
{
    protected override Task InjectAsync(CancellationToken cancellationToken)
    {
        Victims[0].Disk!.ShutDown();
        return Task.CompletedTask;
    }

    public override Task<string?> VerifyEffectAsync(CancellationToken cancellationToken)
    {
        try
        {
            using FileStream probe = new(Path.Combine(Victims[0].Disk!.Folder, "probe"), FileMode.Create, FileAccess.Write);
            probe.WriteByte(1);
            probe.Flush(flushToDisk: true);
            return Task.FromResult<string?>($"an fsync on the disk of {Target} succeeded");
        }
        catch (IOException)
        {
            return Task.FromResult<string?>(null);
        }
    }

    protected override async Task HealAsync(CancellationToken cancellationToken)
    {
        if (Victims[0].Node.IsRunning)
        {
            await Victims[0].Node.KillAsync();
        }

        await Victims[0].Disk!.RemountAsync();
        Launch(Victims[0].Node);
    }
}
