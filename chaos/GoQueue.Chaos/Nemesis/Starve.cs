using GoQueue.Chaos.Machine;
using GoQueue.Harness;

namespace GoQueue.Chaos.Nemesis;

/// <summary>Limits a node to a few percent of one CPU.</summary>
internal sealed class StarveCpu(TestBed bed, Random random) : NodeFault(bed, random, 1)
{
    private const double Share = 0.05;
    private long before;

    protected override Task InjectAsync(CancellationToken cancellationToken)
    {
        before = Victims[0].Group!.TimesThrottled();
        Victims[0].Group!.LimitCpu(Share);
        return Task.CompletedTask;
    }

    public override Task<string?> VerifyEffectAsync(CancellationToken cancellationToken) =>
        Task.FromResult(Victims[0].Group!.TimesThrottled() > before ? null : $"the CPU of {Target} was never throttled");

    protected override Task HealAsync(CancellationToken cancellationToken)
    {
        Victims[0].Group!.LimitCpu(null);
        return Task.CompletedTask;
    }
}

/// <summary>
/// Limits a node's memory to just above its current usage, which evicts its page cache and may trigger an OOM kill. Each check remeasures
/// the usage and shrinks the headroom until the node hits the limit.
/// </summary>
internal sealed class StarveMemory(TestBed bed, Random random) : NodeFault(bed, random, 1)
{
    private const long FirstSpareBytes = 12 << 20;
    private const long PageBytes = 4096;
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(10);
    private long before;
    private long endedBefore;
    private long spare = FirstSpareBytes;

    /// <summary>An idle node may not allocate for a while, however low its limit is.</summary>
    public override TimeSpan EffectTimeout => TimeSpan.FromSeconds(20);

    protected override Task InjectAsync(CancellationToken cancellationToken)
    {
        before = Victims[0].Group!.TimesShortOfMemory();
        endedBefore = Victims[0].Group!.OomKills();
        Bound();
        return Task.CompletedTask;
    }

    public override Task<string?> VerifyEffectAsync(CancellationToken cancellationToken)
    {
        if (Victims[0].Group!.TimesShortOfMemory() > before)
        {
            return Task.FromResult<string?>(null);
        }

        string seen = $"{Target} never ran short of memory with a limit {spare >> 10} KiB above its usage";
        spare /= 2; // eventually zero, so the next allocation hits the limit
        Bound();
        return Task.FromResult<string?>(seen);
    }

    protected override async Task HealAsync(CancellationToken cancellationToken)
    {
        Victims[0].Group!.TryLimitMemory(null);
        if (Victims[0].Group!.OomKills() > endedBefore)
        {
            // The process may still be exiting.
            await Wait.UntilAsync($"{Target} is gone", EndTimeout, () => Task.FromResult(!Victims[0].Node.IsRunning), cancellationToken);
            Bed.Note($"{Target} was terminated by the OOM killer");
        }

        Launch(Victims[0].Node);
    }

    /// <summary>
    /// Finds the lowest accepted limit by binary search and adds the headroom. Cgroup v1 rejects a limit that it cannot reach immediately.
    /// </summary>
    private void Bound()
    {
        ControlGroup group = Victims[0].Group!;
        long refused = group.OwnMemoryBytes();
        long accepted = Math.Max(group.MemoryBytes(), refused) + FirstSpareBytes;
        while (accepted - refused > PageBytes)
        {
            long middle = refused + ((accepted - refused) / 2);
            (refused, accepted) = group.TryLimitMemory(middle) ? (refused, middle) : (middle, accepted);
        }

        group.TryLimitMemory(accepted + spare);
    }
}
