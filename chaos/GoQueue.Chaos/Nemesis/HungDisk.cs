namespace GoQueue.Chaos.Nemesis;

/// <summary>Freezes the file system of a node, so that every write blocks while the process keeps running.</summary>
internal sealed class HungDisk(TestBed bed, Random random) : NodeFault(bed, random, 1)
{
    public override async Task<string?> VerifyEffectAsync(CancellationToken cancellationToken) =>
        await Victims[0].Disk!.IsFrozenAsync() ? null : $"the file system of {Target} is not frozen";

    protected override Task InjectAsync(CancellationToken cancellationToken) => Victims[0].Disk!.FreezeAsync();

    protected override Task HealAsync(CancellationToken cancellationToken) => Victims[0].Disk!.ThawAsync();
}
