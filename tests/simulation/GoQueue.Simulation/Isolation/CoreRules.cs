using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Isolation;

/// <summary>
/// Finds the core that the cluster serves, and checks that it is stable (A1) and that health names the faults (A4). Create it when the
/// cluster has had its time to react.
/// </summary>
internal sealed class CoreRules
{
    private readonly IReadOnlyList<SimulatedHost> hosts;
    private readonly LastingFaults faults;
    private readonly Func<MetadataImage> newest;
    private readonly string state;

    public CoreRules(IReadOnlyList<SimulatedHost> hosts, LastingFaults faults, Func<MetadataImage> newest)
    {
        this.hosts = hosts;
        this.faults = faults;
        this.newest = newest;
        SimulatedHost[] healthy = [.. hosts.Where(host => faults.Of(host) is LastingFault.None or LastingFault.Links or LastingFault.Slow)];
        SimulatedHost[] ready = [.. healthy.Where(IsReady)];
        int largest = Enumerable
            .Range(0, 1 << healthy.Length)
            .Select(set => healthy.Where((_, i) => (set >> i & 1) == 1).ToArray())
            .Where(IsCore)
            .Max(static core => core.Length);
        SimulationFailure.Unless(
            IsCore(ready) && ready.Length == largest,
            "A1",
            $"the ready nodes are [{string.Join(' ', ready.Select(static host => host.Node))}], and the largest core has {largest} nodes: "
                + $"{string.Join("; ", healthy.SelectMany(static host => BrokerOn(host).Unavailability))}"
        );
        Core = ready;
        state = State();
    }

    public IReadOnlyList<SimulatedHost> Core { get; }

    /// <summary>The core has the minimum of replicas, and one of them is known to have every committed message.</summary>
    public bool IsServable(TopicImage topic, PartitionIndex index)
    {
        PartitionImage partition = (newest().TryGetTopic(topic.Id, out TopicImage? current) ? current : topic).Partitions[index.Value];
        NodeList inCore = partition.Replicas.Where(node => Core.Any(host => host.Node == node));
        NodeList eligible = partition.Eligible.Where(inCore.Contains);

        // After a restart, one log alone proves nothing, and after a restart of the quorum the absent nodes get more time.
        // That time does not end when such a node votes again, because its broker can still be unavailable.
        bool areComparable = eligible.Count > 1 && !Core.Any(static host => BrokerOn(host).Quorum!.Status.MustSkipEpochs);
        return inCore.Count >= Math.Min(topic.Settings.MinInSyncReplicas, partition.Replicas.Count)
            && (eligible.Without(partition.Unverified).Count > 0 || areComparable);
    }

    public void CheckStable() =>
        SimulationFailure.Unless(State() == state, "A1", $"the cluster changed from '{state}' to '{State()}' while the faults stayed");

    public void CheckHealth()
    {
        foreach (SimulatedHost witness in Core)
        {
            ClusterHealth health = BrokerOn(witness).Health();
            foreach (SimulatedHost host in hosts.Except(Core))
            {
                // The server's disk monitor reports a full disk.
                SimulationFailure.Unless(
                    faults.Of(host) == LastingFault.FullDisk || (health.FencedBrokers.Contains(host.Node) && !health.IsHealthy),
                    "A4",
                    $"the health of {witness.Node} does not name {host.Node}"
                );
                if (faults.Of(host) == LastingFault.Links && Core.Any(other => faults.AreLinked(host, other)))
                {
                    NodeId[] names = [host.Node, .. Core.Where(other => !faults.AreLinked(host, other)).Select(static other => other.Node)];
                    SimulationFailure.Unless(
                        health.NodeProblems.Any(problem => names.All(name => problem.Contains(name.Value, StringComparison.Ordinal))),
                        "A4",
                        $"the health of {witness.Node} does not name the links of {host.Node}: {string.Join("; ", health.NodeProblems)}"
                    );
                }
            }
        }
    }

    private static ClusterBroker BrokerOn(SimulatedHost host) => (ClusterBroker)host.Program!;

    private static bool IsReady(SimulatedHost host) => BrokerOn(host).Unavailability.Count == 0;

    private bool IsCore(SimulatedHost[] nodes) =>
        faults.HasMajority(nodes) && nodes.All(one => nodes.All(other => faults.AreLinked(one, other)));

    private string State() =>
        string.Join(
            "; ",
            Core.Select(static host =>
                $"{host.Node} {(IsReady(host) ? "ready" : "unready")} under {BrokerOn(host).Quorum!.Status.Leader} "
                + $"in term {BrokerOn(host).Quorum!.Status.Term}"
            )
        ) + $"; fenced: {string.Join(' ', newest().Brokers.Where(static broker => broker.IsFenced).Select(static broker => broker.Node))}";
}
