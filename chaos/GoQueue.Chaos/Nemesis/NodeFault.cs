using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Nemesis;

/// <summary>A fault that reserves its target nodes exclusively.</summary>
internal abstract class NodeFault(TestBed bed, Random random, int count) : Fault
{
    private IReadOnlyList<TestNodeResources> victims = [];

    protected TestBed Bed => bed;

    protected Random Random => random;

    protected IReadOnlyList<TestNodeResources> Victims => victims;

    public sealed override async Task BeginAsync(CancellationToken cancellationToken)
    {
        victims = Choose();
        Target = string.Join(", ", victims.Select(victim => victim.Node.Id));
        foreach (TestNodeResources victim in victims.Where(victim => !victim.Node.IsRunning))
        {
            bed.FoundDown(victim.Node);
        }

        await InjectAsync(cancellationToken);
    }

    public sealed override async Task EndAsync(CancellationToken cancellationToken)
    {
        if (victims.Count > 0)
        {
            try
            {
                await HealAsync(cancellationToken);
            }
            finally
            {
                bed.Release(victims);
            }
        }
    }

    protected virtual IReadOnlyList<TestNodeResources> Choose() =>
        Aim is null ? bed.Take(random, count) : [.. Aim.Take(count).Select(bed.Take)];

    protected abstract Task InjectAsync(CancellationToken cancellationToken);

    protected abstract Task HealAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Starts the node if it is down. Readiness is checked at the end of the run, because another fault may prevent it now.
    /// </summary>
    protected static void Launch(Node node)
    {
        if (!node.IsRunning)
        {
            node.Launch();
        }
    }
}
