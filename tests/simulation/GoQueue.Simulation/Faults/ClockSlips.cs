using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Faults;

/// <summary>
/// The wall clock of a machine is wrong for some seconds: up to an hour ahead, or some minutes behind. Delayed messages must not come early
/// for that (DL6). A machine sets its clock when it starts, or begins with one that is far ahead while no other is: then it has to go by
/// those of the others. All may be ahead at once while their processes began with the right time.
/// </summary>
internal sealed class ClockSlips(SimulationLoop loop, IReadOnlyList<SimulatedHost> hosts)
{
    private readonly SeededStream random = new(loop.Seed, "clock-slips");
    private readonly TimeSpan[] slips = new TimeSpan[hosts.Count];

    // the process that runs now: where its clock was once, it may return at once
    private readonly bool[] beganWrong = new bool[hosts.Count];
    private bool isOver;

    private bool IsAnyAhead => Array.Exists(slips, static slip => slip > TimeSpan.Zero);

    public void Begin()
    {
        foreach (SimulatedHost host in hosts)
        {
            host.Booting = () => Start(host);
        }

        Next();
    }

    public void End()
    {
        isOver = true;
        foreach (SimulatedHost host in hosts)
        {
            SetRight(host);
        }
    }

    private void Next() => loop.Schedule(random.Between(0, 3 * TimeSpan.TicksPerSecond), null, "clock", _ => Slip(), null);

    private void Slip()
    {
        if (isOver)
        {
            return;
        }

        SimulatedHost host = random.Pick(hosts);
        if (slips[host.Index] == default && host.Program is { IsServing: true })
        {
            // What a clock may be corrected by at once (5 s) is no jump ahead. By one that is minutes behind, runs that begin there would
            // be missed ones later.
            TimeSpan slip = TimeSpan.FromMilliseconds(
                random.Coin() && (!IsAnyAhead || !beganWrong.Contains(true))
                    ? random.Between(6000, 3_600_000)
                    : -random.Between(1, random.Coin() ? 5000 : 200_000)
            );
            slips[host.Index] = slip;
            host.Clock.JumpWall(slip);
            loop.Schedule(random.Between(0, 8 * TimeSpan.TicksPerSecond), null, "clock", _ => SetRight(host), null);
        }

        Next();
    }

    private void Start(SimulatedHost host)
    {
        SetRight(host);
        beganWrong[host.Index] = false;
        if (isOver || hosts.Count < 3 || IsAnyAhead || random.Coin())
        {
            return;
        }

        slips[host.Index] = TimeSpan.FromMilliseconds(random.Between(6000, 3_600_000));
        host.Clock.JumpWall(slips[host.Index]);
        beganWrong[host.Index] = true;
        loop.Schedule(random.Between(0, 8 * TimeSpan.TicksPerSecond), null, "clock", _ => SetRight(host), null);
    }

    private void SetRight(SimulatedHost host)
    {
        host.Clock.JumpWall(-slips[host.Index]);
        slips[host.Index] = default;
    }
}
