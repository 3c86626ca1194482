using GoQueue.Chaos.Machine;
using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Nemesis;

/// <summary>What happens to the bad disk around a stop of all nodes.</summary>
internal enum StopDamage
{
    Files,
    OlderCopy,
    Hang,
}

/// <summary>
/// Kills all nodes while one of them has a bad disk, and starts them seconds apart. The node with the bad disk returns first, then at each
/// later position in the following occurrences.
/// </summary>
/// <param name="method">For <see cref="StopDamage.Files"/>.</param>
internal sealed class FullStop(TestBed bed, Random random, StopDamage damage, CorruptionMethod method = default)
    : NodeFault(bed, random, bed.Nodes.Count)
{
    /// <summary>How long the cluster runs after the copy was taken or the disk was frozen.</summary>
    private static readonly TimeSpan Lead = TimeSpan.FromSeconds(4);

    /// <summary>The time between the first and the last start. It is shorter than <c>metadata.restart-wait</c>.</summary>
    private static readonly TimeSpan Spread = TimeSpan.FromSeconds(8);

    private Node[] order = [];

    private TestNodeResources Bad => Bed[Bed.DamagedNode];

    public override Task<string?> VerifyEffectAsync(CancellationToken cancellationToken) =>
        Task.FromResult(order.FirstOrDefault(static node => node.IsRunning) is { } alive ? $"{alive.Id} is still running" : null);

    protected override async Task InjectAsync(CancellationToken cancellationToken)
    {
        List<Node> nodes = [.. Victims.Select(static victim => victim.Node).Where(node => node != Bad.Node)];
        nodes.Insert(Bed.CountFullStop() % Victims.Count, Bad.Node);
        order = [.. nodes];
        await DataFiles.AreThereAsync(Bad.Node.Data, CorruptionTarget.Segments, cancellationToken);
        Target = damage switch
        {
            StopDamage.OlderCopy => await RestoreOlderCopyAsync(cancellationToken),
            StopDamage.Hang => await HangAsync(cancellationToken),
            _ => await DamageFilesAsync(cancellationToken),
        };
        Target += $"; returns in the order {string.Join(", ", order.Select(static node => node.Id))}";
    }

    protected override Task HealAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(
            order.Select(
                async (node, position) =>
                {
                    await Task.Delay(Spread * position / (order.Length - 1), cancellationToken);
                    if (node == Bad.Node)
                    {
                        await CorruptionFault.RepairAsync(Bed, node, cancellationToken);
                    }
                    else
                    {
                        Launch(node);
                    }
                }
            )
        );

    private async Task<string> DamageFilesAsync(CancellationToken cancellationToken)
    {
        await KillAllAsync();
        return await NodeDamage.ApplyAsync(Bed, Bad.Node, method, Random, cancellationToken);
    }

    private async Task<string> HangAsync(CancellationToken cancellationToken)
    {
        await Bad.Disk!.FreezeAsync();
        try
        {
            await Task.Delay(Lead * 2 * Random.NextDouble(), cancellationToken); // before or after the failover
            Array.ForEach(order, static node => node.KillNow());
        }
        finally
        {
            await Bad.Disk.ThawAsync(); // a process that waits for the disk cannot exit
        }

        await Task.WhenAll(order.Select(static node => node.WaitForExitAsync()));
        return $"{Bad.Node.Id}: hung disk";
    }

    private async Task<string> RestoreOlderCopyAsync(CancellationToken cancellationToken)
    {
        Node node = Bad.Node;
        string copy = Path.GetDirectoryName(node.Data) + "-older"; // beside the mount point, because a test disk is small
        await DataFiles.CopyAsync(node, copy, cancellationToken);
        await Task.Delay(Lead, cancellationToken);
        await KillAllAsync();
        Directory.Delete(node.Data, recursive: true);
        await Tool.RunAsync("mv", "-T", copy, node.Data);
        return $"{node.Id}: an older copy";
    }

    private Task KillAllAsync()
    {
        Array.ForEach(order, static node => node.KillNow());
        return Task.WhenAll(order.Select(static node => node.WaitForExitAsync()));
    }
}
