using GoQueue.Core.Peers;
using GoQueue.Simulation.Clients;
using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.Invariants;
using GoQueue.Simulation.Network;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Scenarios;

/// <summary>Holds a cluster at an earlier format level, and finalizes the upgrade during the faults.</summary>
internal sealed class SimulatedUpgrade(ClientWorld world) : SimulatedClient(world, 90, "upgrade")
{
    /// <summary>Two levels below the newest, as in an upgrade that skips a release.</summary>
    public const byte HeldLevel = FormatLevel.Newest - 2;

    private bool isFinalizing;

    /// <summary>Returns true for a quarter of the seeds.</summary>
    public static bool IsDrawn(ulong seed) => new SeededStream(seed, "upgrade").Below(4) == 0;

    /// <summary>Call this method before the nodes boot.</summary>
    public void Start(SimulatedNetwork network, IReadOnlyList<SimulatedHost> hosts)
    {
        LevelAudit audit = new(hosts, HeldLevel);
        network.HoldsLevel = true;
        network.Calling = audit.Calling;
        World.Loop.AfterStep += audit.AfterStep;
        World.Loop.AfterStep += _ =>
            SimulationFailure.Unless(isFinalizing || audit.Committed == HeldLevel, "level", $"a command has raised the held level");
        Start();
    }

    protected override async Task WorkAsync()
    {
        await Task.Delay(TimeSpan.FromSeconds(1), Process.Time);
        await PauseAsync(4000);
        isFinalizing = true;
        while (
            await World.Network.CallAsync(
                Process,
                AnyHost(),
                static node => ((ClusterBroker)node).Cluster.FinalizeUpgradeAsync(default),
                TimeSpan.FromSeconds(1)
            )
                is not
                (true, { IsOk: true })
        )
        {
            await PauseAsync(200);
        }
    }
}
