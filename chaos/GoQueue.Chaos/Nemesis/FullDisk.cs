namespace GoQueue.Chaos.Nemesis;

/// <summary>Fills a node's disk, and frees the space when the fault ends.</summary>
internal sealed class FullDisk(TestBed bed, Random random) : NodeFault(bed, random, 1)
{
    protected override Task InjectAsync(CancellationToken cancellationToken)
    {
        Victims[0].Disk!.Fill();
        return Task.CompletedTask;
    }

    public override Task<string?> VerifyEffectAsync(CancellationToken cancellationToken)
    {
        if (Victims[0].Disk!.IsFull())
        {
            return Task.FromResult<string?>(null);
        }

        Victims[0].Disk!.Fill(); // the node has deleted something since
        return Task.FromResult<string?>($"the disk of {Target} still has free space");
    }

    protected override Task HealAsync(CancellationToken cancellationToken)
    {
        Victims[0].Disk!.Free();
        Launch(Victims[0].Node);
        return Task.CompletedTask;
    }
}
