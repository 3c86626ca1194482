using GoQueue.Chaos.Machine;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Nemesis;

/// <summary>Injects and reverts a fault on a node of an attached cluster through operator-supplied commands.</summary>
internal sealed class HookFault(TestBed bed, Random random, string begin, string end) : NodeFault(bed, random, 1)
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(2);

    protected override Task InjectAsync(CancellationToken cancellationToken) => RunAsync(begin);

    /// <summary>Verifies that the node is unresponsive or, if it is only partitioned, that another node considers it offline.</summary>
    public override async Task<string?> VerifyEffectAsync(CancellationToken cancellationToken)
    {
        Node victim = Victims[0].Node;
        NodeRestResponse own = await Bed.Cluster.Rest.SendAsync(victim, HttpMethod.Get, "/health", null, WaitTimeout, cancellationToken);
        if (own.Status == 0)
        {
            return null;
        }

        foreach (Node other in Bed.Cluster.Nodes.Where(node => node != victim))
        {
            NodeRestResponse brokers = await Bed.Cluster.Rest.SendAsync(
                other,
                HttpMethod.Get,
                "/v1/admin/brokers",
                null,
                WaitTimeout,
                cancellationToken
            );
            if (
                brokers.IsOk
                && brokers
                    .Body.GetProperty("brokers")
                    .EnumerateArray()
                    .Any(broker =>
                        broker.GetProperty("node").GetString() == victim.Id && broker.GetProperty("state").GetString() != "online"
                    )
            )
            {
                return null;
            }
        }

        return $"{victim.Id} responds, and its peers consider it online";
    }

    protected override Task HealAsync(CancellationToken cancellationToken) => RunAsync(end);

    private async Task RunAsync(string hook)
    {
        string command = hook.Replace("{node}", Victims[0].Node.Id, StringComparison.Ordinal);
        ToolResult result = await Tool.TryAsync("sh", "-c", command);
        if (!result.IsOk)
        {
            throw new HarnessException($"'{command}' ended with {result.Code}: {(result.Errors + result.Output).Trim()}");
        }
    }
}
