using GoQueue.Harness;
using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Nemesis;

/// <summary>
/// Adds a node, then drains, stops and removes an original node, as when replacing a dead machine. Healing brings the original back with an
/// empty disk, and drains and removes the added node.
/// </summary>
internal sealed class Membership(TestBed bed, Random random) : NodeFault(bed, random, 1)
{
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(40);
    private Node? added;
    private string? stuck;
    private bool isRemoved;
    private Task changing = Task.CompletedTask;

    // The node that may lose its files: wiping a second one could take the last copy of what the first one lost.
    protected override IReadOnlyList<TestNodeResources> Choose() => [Bed.Take(Bed.DamagedNode)];

    protected override Task InjectAsync(CancellationToken cancellationToken)
    {
        changing = ChangeAsync(cancellationToken);
        return Task.CompletedTask;
    }

    /// <summary>Allows time for a node to join and for another to be drained, stopped and removed.</summary>
    public override TimeSpan EffectTimeout => 3 * StepTimeout;

    public override Task<string?> VerifyEffectAsync(CancellationToken cancellationToken) =>
        Task.FromResult(isRemoved ? null : stuck ?? $"{Target} is not removed yet");

    protected override async Task HealAsync(CancellationToken cancellationToken)
    {
        await changing;
        Node leaving = Victims[0].Node;
        if (isRemoved && Directory.Exists(leaving.Data))
        {
            Directory.Delete(leaving.Data, recursive: true);
        }

        Launch(leaving);
        if (added is not null)
        {
            bool isBack = await leaving.BecomesReadyAsync(StepTimeout, cancellationToken);
            if (isBack && await RetireAsync(Bed, added, leaving, cancellationToken) is { } problem)
            {
                Bed.Note($"{added.Id} could not be removed again: {problem}");
            }
        }
    }

    private async Task ChangeAsync(CancellationToken cancellationToken)
    {
        try
        {
            added = await Bed.AddNodeAsync(cancellationToken);
            stuck = await RetireAsync(Bed, Victims[0].Node, added, cancellationToken);
            isRemoved = stuck is null;
        }
        catch (HarnessException failure)
        {
            stuck = failure.Message;
        }
    }

    /// <summary>Drains, stops and removes a node. Returns the error, if any.</summary>
    public static async Task<string?> RetireAsync(TestBed bed, Node leaving, Node other, CancellationToken cancellationToken)
    {
        try
        {
            await AskAsync(bed, other, HttpMethod.Post, $"/v1/admin/brokers/{leaving.Id}/drain", cancellationToken);
            await Wait.UntilAsync(
                $"{leaving.Id} has no replicas",
                StepTimeout,
                async () =>
                    await bed.Cluster.TryTopicAsync(other, bed.Topic, cancellationToken) is { } topic
                    && topic.Partitions.All(partition => !partition.Replicas.Contains(leaving.Id)),
                cancellationToken
            );
            await leaving.StopAsync();
            await AskAsync(bed, other, HttpMethod.Delete, $"/v1/admin/brokers/{leaving.Id}", cancellationToken);
            return null;
        }
        catch (HarnessException failure)
        {
            return failure.Message;
        }
    }

    private static async Task AskAsync(TestBed bed, Node node, HttpMethod method, string path, CancellationToken cancellationToken)
    {
        NodeRestResponse response = new(0, default);
        await Wait.UntilAsync(
            $"{method} {path}",
            StepTimeout,
            async () =>
            {
                response = await bed.Cluster.Rest.SendAsync(
                    node,
                    method,
                    path,
                    method == HttpMethod.Post ? new { } : null,
                    TimeSpan.FromSeconds(10),
                    cancellationToken
                );
                return response.IsOk;
            },
            cancellationToken
        );
    }
}
