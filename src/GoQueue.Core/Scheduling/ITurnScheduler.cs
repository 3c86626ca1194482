namespace GoQueue.Core.Scheduling;

/// <summary>
/// Runs turns. An object requests a turn when it has work and no request is pending. The scheduler runs each requested turn once, in
/// approximately the order requested. The server uses dedicated threads, and the simulator uses one deterministic queue.
/// </summary>
public interface ITurnScheduler
{
    void Schedule(ITurn turn);
}
