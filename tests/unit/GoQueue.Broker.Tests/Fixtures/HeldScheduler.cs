using System.Collections.Concurrent;
using GoQueue.Core.Scheduling;

namespace GoQueue.Broker.Tests.Fixtures;

/// <summary>
/// Gives turns on the thread that asks, or holds them until the test says so: then what waits is visible, and nothing races.
/// </summary>
internal sealed class HeldScheduler : ITurnScheduler
{
    private readonly ConcurrentQueue<ITurn> waiting = new();
    private volatile bool isHeld;
    private int requested;

    /// <summary>The number of turns that were requested.</summary>
    public int Requested => Volatile.Read(ref requested);

    public int Waiting => waiting.Count;

    public long OldestRunningTurn { get; set; }

    public long OldestRunningRead { get; set; }

    public void Schedule(ITurn turn)
    {
        Interlocked.Increment(ref requested);
        if (isHeld)
        {
            waiting.Enqueue(turn);
        }
        else
        {
            turn.RunTurn(); // and no other one: who asks may hold a lock that another thread waits for while it holds that turn's
        }
    }

    public void Hold() => isHeld = true;

    public void Release()
    {
        isHeld = false;
        RunAll();
    }

    /// <summary>Runs the oldest held turn, if there is one.</summary>
    public void RunNext()
    {
        if (waiting.TryDequeue(out ITurn? turn))
        {
            turn.RunTurn();
        }
    }

    private void RunAll()
    {
        while (waiting.TryDequeue(out ITurn? turn))
        {
            turn.RunTurn();
        }
    }
}
