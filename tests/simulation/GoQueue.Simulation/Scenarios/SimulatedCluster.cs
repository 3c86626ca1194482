using GoQueue.Consensus;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Quorum;
using GoQueue.Simulation.Clients;
using GoQueue.Simulation.Clients.Groups;
using GoQueue.Simulation.Faults;
using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.Network;
using GoQueue.Simulation.World;
using GoQueue.Storage.Directories;

namespace GoQueue.Simulation.Scenarios;

/// <summary>Three brokers with their own network and faults, for the runs that have several clusters.</summary>
internal sealed class SimulatedCluster
{
    public const int Nodes = 3;

    /// <param name="prefix">The first letter of the node names.</param>
    public SimulatedCluster(SimulationLoop loop, string prefix, FaultMix mix, bool hasTiering, Func<Genesis, ClusterShape> shapeOf)
    {
        Network = new(loop, new NetworkOptions(), Nodes);
        for (int i = 0; i < Nodes; i++)
        {
            Hosts.Add(new SimulatedHost(loop, Network, i, new NodeId($"{prefix}{i}"), Launch) { Neighbours = Hosts });
        }

        Nemesis = new Nemesis(loop, Network, Hosts, mix) { HasRests = true };
        World = new ClientWorld(loop, Hosts)
        {
            CommittedEnd = static _ => new Offset(long.MaxValue),
            CommittedOf = new Invariants.ReplicaChecker(loop, Hosts).CommittedOf,
            StartOf = static _ => Offset.Zero,
            NewestImage = () =>
                Hosts
                    .Select(static host => (host.Program as ClusterBroker)?.Image ?? MetadataImage.Empty)
                    .MaxBy(static image => image.Version)!,
            HasTiering = hasTiering,
            GroupLoad = GroupLoad.None,
            IsJudging = false,
        };

        ClusterBroker Launch(NodeLaunch launch)
        {
            Genesis genesis = new(
                "simulated",
                [.. Hosts.Select(static host => new QuorumMember(host.Node, host.Incarnation, "sim", host.Index + 1))],
                []
            );
            return new(launch with { Random = new SeededStream(loop.Seed, launch.Process.Name) }, Adapt(shapeOf(genesis)));
        }
    }

    public List<SimulatedHost> Hosts { get; } = [];

    public SimulatedNetwork Network { get; }

    public ClientWorld World { get; }

    public Nemesis Nemesis { get; }

    public Func<ClusterShape, ClusterShape> Adapt { get; set; } = static shape => shape;

    public void Destroy()
    {
        foreach (SimulatedHost host in Hosts)
        {
            host.Retire();
            host.Crash(CrashMode.DropUnflushed);
        }
    }
}
