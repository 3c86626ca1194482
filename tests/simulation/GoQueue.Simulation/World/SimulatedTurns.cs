using GoQueue.Core.Scheduling;

namespace GoQueue.Simulation.World;

/// <summary>
/// Turns of one process: each is one event, later than it was asked by as long as the disk seems to take. Turns of several objects change
/// places with each other; that is all a scheduler promises.
/// </summary>
internal sealed class SimulatedTurns(SimulatedProcess process) : ITurnScheduler
{
    private List<ITurn>? held;

    /// <summary>Longest a turn waits, in ticks; a slow disk raises it.</summary>
    public long MaxDelay { get; set; } = TimeSpan.TicksPerMillisecond;

    public void Schedule(ITurn turn)
    {
        if (held is null)
        {
            process.Loop.ScheduleTurn(process, turn, MaxDelay);
        }
        else
        {
            held.Add(turn);
        }
    }

    /// <summary>Simulates a hung disk: no turn runs until <see cref="Release"/>, while timers and the network continue.</summary>
    public void Hold() => held = [];

    public void Release()
    {
        List<ITurn> waiting = held ?? [];
        held = null;
        waiting.ForEach(Schedule);
    }
}
