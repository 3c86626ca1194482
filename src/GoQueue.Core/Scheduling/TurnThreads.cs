namespace GoQueue.Core.Scheduling;

/// <summary>
/// A small set of dedicated threads that run the turns of log owners. They block on writes and fsync, so they are separate from the thread
/// pool (docs/rules.md, performance rule 10). Multiple threads let fsync calls on different files overlap.
/// </summary>
/// <remarks>
/// The most recently idle thread gets work first. This reuses its CPU caches, and rarely used threads take little memory.
/// </remarks>
public sealed class TurnThreads : ITurnScheduler, IDisposable
{
    private readonly Lock gate = new();
    private readonly Queue<ITurn> waiting = new(); // empty while a thread is idle
    private readonly Stack<Worker> idle = new();
    private readonly Thread[] threads;
    private bool stopping;

    /// <param name="name">The thread name shown in a debugger. Each thread's number is appended.</param>
    /// <param name="threadCount">1 to 64. One thread runs the turns in the order asked.</param>
    public TurnThreads(string name, int threadCount)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(threadCount, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(threadCount, 64);
        threads = new Thread[threadCount];
        for (int i = 0; i < threadCount; i++)
        {
            threads[i] = new Thread(Run) { IsBackground = true, Name = $"{name}-{i}" };
            threads[i].Start();
        }
    }

    /// <remarks>Bounded by construction: an object is in the queue at most once.</remarks>
    public void Schedule(ITurn turn)
    {
        Worker? free;
        lock (gate)
        {
            if (!idle.TryPop(out free))
            {
                waiting.Enqueue(turn);
            }
        }

        free?.Give(turn);
    }

    /// <summary>Waits for the running turns to finish. Queued turns are dropped, so close their owners first.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            stopping = true;
            while (idle.TryPop(out Worker? free))
            {
                free.Give(null);
            }
        }

        foreach (Thread thread in threads)
        {
            thread.Join();
        }
    }

    private void Run()
    {
        Worker self = new();
        while (true)
        {
            ITurn? turn;
            lock (gate)
            {
                if (stopping)
                {
                    return;
                }

                if (!waiting.TryDequeue(out turn))
                {
                    idle.Push(self);
                }
            }

            turn ??= self.Await();
            if (turn is null)
            {
                return;
            }

            turn.RunTurn();
        }
    }

    /// <summary>A thread's slot for the turn that is handed to it while it is idle.</summary>
    private sealed class Worker
    {
        private readonly object signal = new();
        private ITurn? given;
        private bool isGiven;

        /// <param name="turn">The turn to run, or null to stop the thread.</param>
        public void Give(ITurn? turn)
        {
            lock (signal)
            {
                (given, isGiven) = (turn, true);
                Monitor.Pulse(signal);
            }
        }

        public ITurn? Await()
        {
            lock (signal)
            {
                while (!isGiven)
                {
                    Monitor.Wait(signal);
                }

                isGiven = false;
                return given;
            }
        }
    }
}
