namespace GoQueue.Chaos.Nemesis;

/// <summary>SIGSTOP of some nodes: the process is there and does nothing, its connections stay open.</summary>
internal sealed class Pause(TestBed bed, Random random, int count) : NodeFault(bed, random, count)
{
    protected override Task InjectAsync(CancellationToken cancellationToken)
    {
        foreach (TestNodeResources victim in Victims)
        {
            victim.Node.Pause();
        }

        return Task.CompletedTask;
    }

    public override async Task<string?> VerifyEffectAsync(CancellationToken cancellationToken)
    {
        foreach (TestNodeResources victim in Victims)
        {
            if (await Processes.CheckStoppedAsync(victim.Node.ProcessId, cancellationToken) is { } reason)
            {
                return $"{reason} ({victim.Node.Id})";
            }
        }

        return null;
    }

    protected override Task HealAsync(CancellationToken cancellationToken)
    {
        foreach (TestNodeResources victim in Victims)
        {
            victim.Node.Resume();
        }

        return Task.CompletedTask;
    }
}
