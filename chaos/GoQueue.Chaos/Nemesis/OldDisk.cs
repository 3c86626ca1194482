using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Nemesis;

/// <summary>
/// Replaces a node's disk with an empty one, lets it rejoin, and then restores the old disk. That stale incarnation must neither vote nor
/// count as in sync. Healing wipes the disk again.
/// </summary>
internal sealed class OldDisk(TestBed bed, Random random) : NodeFault(bed, random, 1)
{
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(30);
    private bool cameBack;

    // The node that may lose its files: wiping a second one could take the last copy of what the first one lost.
    protected override IReadOnlyList<TestNodeResources> Choose() => [Bed.Take(Bed.DamagedNode)];

    protected override async Task InjectAsync(CancellationToken cancellationToken)
    {
        Node node = Victims[0].Node;
        string old = node.Data + "-old";
        await DataFiles.AreThereAsync(node.Data, CorruptionTarget.Segments, cancellationToken);
        await node.KillAsync();
        Directory.Move(node.Data, old);
        node.Launch();
        bool hasJoined = await node.BecomesReadyAsync(JoinTimeout, cancellationToken);
        await WipedDisk.ReplaceAsync(node);
        Directory.Move(old, node.Data);
        node.Launch();
        if (!hasJoined)
        {
            throw new NoFaultTargetException(
                $"{node.Id} did not join with an empty disk within {JoinTimeout.TotalSeconds:0} s, so its previous disk never became stale"
            );
        }

        cameBack = true;
    }

    public override Task<string?> VerifyEffectAsync(CancellationToken cancellationToken) =>
        Task.FromResult(cameBack ? null : "the stale disk was not restored");

    protected override async Task HealAsync(CancellationToken cancellationToken)
    {
        Node node = Victims[0].Node;
        Bed.Note($"the old disk of {node.Id}: process {(node.IsRunning ? "runs" : "ended")}, {(node.Serves ? "ready" : "not ready")}");
        await WipedDisk.ReplaceAsync(node);
        Launch(node);
    }
}
