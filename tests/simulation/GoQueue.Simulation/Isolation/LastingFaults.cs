using GoQueue.Consensus;
using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.Network;
using GoQueue.Simulation.World;
using GoQueue.Storage.Directories;

namespace GoQueue.Simulation.Isolation;

internal enum LastingFault
{
    None,
    Down,
    Frozen,
    HungDisk,
    FullDisk,
    Slow,
    Flapping,

    /// <summary>The node is healthy, but some of its links are cut in one direction or both.</summary>
    Links,
}

/// <summary>Chooses a core, and gives the other nodes faults that stay until <see cref="End"/>.</summary>
internal sealed class LastingFaults(SimulationLoop loop, SimulatedNetwork network, IReadOnlyList<SimulatedHost> hosts)
{
    private readonly SeededStream random = new(loop.Seed, "lasting-faults");
    private readonly LastingFault[] faults = new LastingFault[hosts.Count];
    private bool isOver;

    /// <summary>When the faults have taken their final form. A flapping node differs from a repaired one only at its third outage.</summary>
    public long LastChange { get; private set; }

    /// <summary>The longest delay that a slow node adds to a message or a write, in ticks.</summary>
    public long Slowness { get; private set; }

    public static bool IsVoter(SimulatedHost host) => host.Index < Genesis.MaxVoters;

    public LastingFault Of(SimulatedHost host) => faults[host.Index];

    public bool AreLinked(SimulatedHost one, SimulatedHost other) =>
        network.Carries(one.Index, other.Index) && network.Carries(other.Index, one.Index);

    public bool HasMajority(IEnumerable<SimulatedHost> nodes) => nodes.Count(IsVoter) > hosts.Count(IsVoter) / 2;

    public void Begin()
    {
        LastChange = loop.Now;
        List<SimulatedHost> core = [.. hosts];
        SimulatedHost? controller = core.Find(static host => host.Program is ClusterBroker { Quorum.Status.IsLeader: true });
        for (int left = 1 + random.Below(3); left > 0; left--)
        {
            SimulatedHost victim = controller is not null && random.Below(4) == 0 ? controller : random.Pick(hosts);
            if (core.Contains(victim) && HasMajority(core.Except([victim])))
            {
                core.Remove(victim);
                Bring(victim, random.Below(3) == 0 ? LastingFault.Links : (LastingFault)(1 + random.Below((int)LastingFault.Links)));
            }
        }
    }

    public void End()
    {
        isOver = true;
        network.HealAll();
        foreach (SimulatedHost host in hosts)
        {
            network.Delays[host.Index] = 0;
            host.FillDisk(null);
            host.SlowDown(TimeSpan.TicksPerMillisecond / 2);
            host.Process?.Resume();
            host.Process?.Turns.Release();
            host.PutToUse();
            host.Boot();
        }
    }

    public override string ToString() =>
        string.Join(
            ", ",
            from host in hosts
            where Of(host) != LastingFault.None
            let cut = hosts.Where(other => Of(host) == LastingFault.Links && !AreLinked(host, other)).Select(static other => other.Node)
            select $"{host.Node} {Of(host)} {string.Join(' ', cut)}".Trim()
        );

    private void Bring(SimulatedHost host, LastingFault fault)
    {
        // The outages before a registration count as the node's restart.
        if (fault == LastingFault.Flapping && host.Program is ClusterBroker { Registration.IsNone: true })
        {
            fault = LastingFault.Frozen;
        }

        faults[host.Index] = fault;
        loop.Trace.Add(loop.Now, "lasting", host.Index, (long)fault, 0, fault);
        switch (fault)
        {
            case LastingFault.Down:
                host.Retire();
                host.Crash((CrashMode)random.Below(3));
                break;
            case LastingFault.Frozen:
                host.Process!.Pause();
                break;
            case LastingFault.HungDisk:
                host.Process!.Turns.Hold();
                break;
            case LastingFault.FullDisk:
                host.FillDisk(random.Coin() ? 50 : 10); // followers may use three quarters of the reserve
                break;
            case LastingFault.Slow:
                long delay = random.Between(10, 100) * TimeSpan.TicksPerMillisecond;
                Slowness = Math.Max(Slowness, delay);
                network.Delays[host.Index] = random.Coin() ? delay : 0;
                host.SlowDown(network.Delays[host.Index] == 0 ? delay : host.TurnDelay);
                break;
            case LastingFault.Flapping:
                long down = random.Between(2200, 5000) * TimeSpan.TicksPerMillisecond;
                long up = random.Between(1200, 4000) * TimeSpan.TicksPerMillisecond;
                LastChange = Math.Max(LastChange, loop.Now + (2 * (down + up)));
                Flap(host, random.Coin(), down, up);
                break;
            default:
                CutSome(host);
                break;
        }
    }

    private void CutSome(SimulatedHost host)
    {
        int certain = (host.Index + 1 + random.Below(hosts.Count - 1)) % hosts.Count;
        int share = random.Below(4);
        for (int other = 0; other < hosts.Count; other++)
        {
            if (other == certain || (other != host.Index && random.Below(4) < share))
            {
                int direction = random.Below(3);
                if (direction != 0)
                {
                    network.Cut(host.Index, other);
                }

                if (direction != 1)
                {
                    network.Cut(other, host.Index);
                }
            }
        }
    }

    /// <summary>Alternates between an outage and a working node. The outage is a pause of the process, or a cut of all its links.</summary>
    private void Flap(SimulatedHost host, bool pauses, long down, long up)
    {
        if (isOver)
        {
            return;
        }

        network.Unplugged[host.Index] = !pauses;
        if (pauses)
        {
            host.Process!.Pause();
        }

        loop.Schedule(down, null, "flap", _ => Resume(), null);
        loop.Schedule(down + up, null, "flap", _ => Flap(host, pauses, down, up), null);

        void Resume()
        {
            network.PlugIn(host.Index);
            host.Process?.Resume();
        }
    }
}
