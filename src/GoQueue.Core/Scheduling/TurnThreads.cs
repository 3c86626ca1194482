namespace GoQueue.Core.Scheduling;

/// <summary>
/// A small set of dedicated threads that run the turns of log owners. They block on writes and fsync, so they are separate from the thread
/// pool (docs/internals/rules.md, performance rule 10). Multiple threads let fsync calls on different files overlap.
/// </summary>
/// <remarks>
/// The most recently idle thread gets work first. This reuses its CPU caches, and rarely used threads take little memory.
/// </remarks>
public sealed class TurnThreads : ITurnScheduler, IDisposable
{
    [ThreadStatic]
    private static Worker? current;

    private readonly Lock gate = new();
    private readonly Queue<ITurn> waiting = new();
    private readonly Stack<Worker> idle = new();
    private readonly Thread[] threads;
    private readonly long[] running; // the number of each thread's turn, or 0
    private readonly long[] reading; // the number of each thread's file read, or 0
    private long started;
    private long startedReads;
    private bool stopping;

    /// <param name="name">The thread name shown in a debugger. Each thread's number is appended.</param>
    /// <param name="threadCount">1 to 64. One thread runs the turns in the order asked.</param>
    public TurnThreads(string name, int threadCount)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(threadCount, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(threadCount, 64);
        threads = new Thread[threadCount];
        running = new long[threadCount];
        reading = new long[threadCount];
        for (int i = 0; i < threadCount; i++)
        {
            int index = i;
            threads[i] = new Thread(() => Run(index)) { IsBackground = true, Name = $"{name}-{i}" };
            threads[i].Start();
        }
    }

    public long OldestRunningTurn => Oldest(running);

    public long OldestRunningRead => Oldest(reading);

    /// <summary>Marks the start of a file read on the calling thread. Has no effect outside a turn.</summary>
    public static void BeginRead()
    {
        if (current is { } worker)
        {
            Volatile.Write(ref worker.Owner.reading[worker.Index], Interlocked.Increment(ref worker.Owner.startedReads));
        }
    }

    public static void EndRead()
    {
        if (current is { } worker)
        {
            Volatile.Write(ref worker.Owner.reading[worker.Index], 0);
        }
    }

    /// <summary>
    /// Runs short work that neither blocks nor throws on the calling thread after its turn, when it holds no lock. This saves a thread
    /// switch. Returns false if the caller is not in a turn.
    /// </summary>
    public static bool TryRunAfterTurn(IThreadPoolWorkItem work)
    {
        if (current is not { Running: not null } worker)
        {
            return false;
        }

        worker.AfterTurn.Enqueue(work);
        return true;
    }

    /// <remarks>Bounded by construction: an object is in the queue at most once.</remarks>
    public void Schedule(ITurn turn)
    {
        // A turn that schedules itself is ending, so its thread is about to be free.
        bool isRepeat = current is { } worker && worker.Owner == this && worker.Running == turn;
        Worker? free = null;
        lock (gate)
        {
            if (isRepeat || !idle.TryPop(out free))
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

    private static long Oldest(long[] numbers) => numbers.Where(static number => number != 0).DefaultIfEmpty().Min();

    private void Run(int index)
    {
        using Worker self = new(this, index);
        current = self;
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

            self.Running = turn;
            Volatile.Write(ref running[index], Interlocked.Increment(ref started));
            turn.RunTurn();
            Volatile.Write(ref running[index], 0);
            self.Running = null;
            while (self.AfterTurn.TryDequeue(out IThreadPoolWorkItem? work))
            {
                work.Execute();
            }
        }
    }

    /// <summary>A thread's slot for the turn that is handed to it while it is idle.</summary>
    private sealed class Worker(TurnThreads owner, int index) : IDisposable
    {
        // Unlike a monitor, an event does not wake the thread while the sender still holds a lock that the thread needs.
        private readonly AutoResetEvent signal = new(initialState: false);
        private ITurn? given;

        public TurnThreads Owner => owner;

        public int Index => index;

        public ITurn? Running { get; set; }

        public Queue<IThreadPoolWorkItem> AfterTurn { get; } = new();

        /// <param name="turn">The turn to run, or null to stop the thread.</param>
        public void Give(ITurn? turn)
        {
            given = turn;
            signal.Set();
        }

        public ITurn? Await()
        {
            signal.WaitOne();
            return given;
        }

        public void Dispose() => signal.Dispose();
    }
}
