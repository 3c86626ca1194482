using System.Text.RegularExpressions;
using GoQueue.Harness.Clusters;
using GoQueue.History.Events;

namespace GoQueue.Chaos.Workloads.Probes;

/// <summary>Asks each node for its readiness, the controller and the cluster's health.</summary>
internal static class NodeProbes
{
    public static void Start(Prober prober)
    {
        foreach (Node node in prober.Nodes)
        {
            prober.Repeat(Prober.Of(AttemptKind.Ready, "readiness"), node, () => prober.CallAsync(node, HttpMethod.Get, "/ready"));
            prober.Repeat(Prober.Of(AttemptKind.Controller, "controller"), node, () =>
                prober.CallAsync(node, HttpMethod.Get, "/v1/admin/cluster", read: ReadController)
            );
            prober.Repeat(Prober.Of(AttemptKind.Health, "health"), node, () =>
                prober.CallAsync(node, HttpMethod.Get, "/v1/admin/health", read: health => ReadNamedNodes(prober.Cluster, health))
            );
        }
    }

    private static ProbeResult ReadController(NodeRestResponse cluster) =>
        cluster.Text("controller") is { Length: > 0 } controller
            ? new ProbeResult(null, [$"{controller} in term {cluster.Body.GetProperty("quorum").GetProperty("term")}"])
            : new ProbeResult("no controller");

    private static ProbeResult ReadNamedNodes(Cluster cluster, NodeRestResponse health)
    {
        string problems = string.Join('\n', health.Body.GetProperty("problems").EnumerateArray());
        return new ProbeResult(null, [.. cluster.Nodes.Select(static node => node.Id).Where(id => Regex.IsMatch(problems, $@"\b{id}\b"))]);
    }
}
