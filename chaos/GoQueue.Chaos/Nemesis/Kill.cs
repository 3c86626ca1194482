namespace GoQueue.Chaos.Nemesis;

/// <summary>
/// Kills several nodes simultaneously with SIGKILL and restarts them later. The page cache survives, so this does not test fsync.
/// </summary>
internal sealed class Kill(TestBed bed, Random random, int count) : NodeFault(bed, random, count)
{
    protected override async Task InjectAsync(CancellationToken cancellationToken)
    {
        foreach (TestNodeResources victim in Victims)
        {
            victim.Node.KillNow();
        }

        await Task.WhenAll(Victims.Select(victim => victim.Node.WaitForExitAsync()));
    }

    public override Task<string?> VerifyEffectAsync(CancellationToken cancellationToken) =>
        Task.FromResult(
            Victims.FirstOrDefault(victim => Processes.IsThere(victim.Node.ProcessId)) is { } alive
                ? $"process {alive.Node.ProcessId} of {alive.Node.Id} is still running"
                : null
        );

    protected override Task HealAsync(CancellationToken cancellationToken)
    {
        foreach (TestNodeResources victim in Victims)
        {
            Launch(victim.Node);
        }

        return Task.CompletedTask;
    }
}
