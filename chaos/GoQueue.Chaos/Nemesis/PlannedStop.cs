using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Nemesis;

/// <summary>Stops one node with SIGTERM and leaves it down, as during maintenance.</summary>
internal sealed class PlannedStop(TestBed bed, Random random) : NodeFault(bed, random, 1)
{
    private Node Node => Victims[0].Node;

    public override Task<string?> VerifyEffectAsync(CancellationToken cancellationToken) =>
        Task.FromResult(Node.IsRunning ? $"{Node.Id} is still running" : null);

    protected override async Task InjectAsync(CancellationToken cancellationToken)
    {
        if (await Node.StopAsync() is not 0 and int code)
        {
            Bed.Note($"{Node.Id} stopped with exit code {code}");
        }
    }

    protected override Task HealAsync(CancellationToken cancellationToken)
    {
        Launch(Node);
        return Task.CompletedTask;
    }
}
