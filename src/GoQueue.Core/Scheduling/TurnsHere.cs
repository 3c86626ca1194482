namespace GoQueue.Core.Scheduling;

/// <summary>
/// Runs turns on the calling thread, which may block. Use it for passes over thousands of idle owners, where waking a thread for each would
/// cost more than the turns themselves.
/// </summary>
public sealed class TurnsHere : ITurnScheduler
{
    public static readonly TurnsHere Instance = new();

    private TurnsHere() { }

    public void Schedule(ITurn turn) => turn.RunTurn();
}
