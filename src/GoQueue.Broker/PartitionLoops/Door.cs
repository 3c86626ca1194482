using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Scheduling;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// Where work for the turns of a partition comes in, from any thread: publishes, and commands that run before them. Asks for a turn when there is work and none is asked for,
/// so turns never overlap. Bounded: what is too much is refused here.
/// </summary>
internal sealed class Door(TopicPartition partition, ITurn turn, ITurnScheduler scheduler, TimeProvider time)
{
    /// <summary>So much is worth a write, a flush and a round of replication of its own.</summary>
    private const int MaxLingeringBytes = 64 << 10;

    private readonly Lock gate = new();
    private volatile ITurnScheduler scheduler = scheduler;
    private readonly Published<Error> refusal = new(default);
    private List<PublishOperation> publishes = [];
    private List<Action> commands = [];
    private long pendingBytes;
    private bool isTurnAsked;
    private bool isDue; // one of the publishes waits for no company
    private bool isLingering;

    /// <summary>Why this partition refuses everything, or none.</summary>
    public Error Refusal => refusal.Read();

    /// <summary>The partition has failed, closes or is closed.</summary>
    public bool IsClosed => Refusal.Code != ErrorCode.None;

    /// <summary>Takes a publish in, or says why not: then it is not taken over.</summary>
    /// <param name="mayLinger">It goes with the next turn that something else asks for, or after a moment.</param>
    public Error Enter(PublishOperation operation, PartitionLoopOptions options, bool mayLinger = false)
    {
        int size = operation.Batch.Length;
        lock (gate)
        {
            if (Refusal is { Code: not ErrorCode.None } refused)
            {
                return refused;
            }

            if (pendingBytes + size > options.MaxPendingBytes || publishes.Count >= options.MaxPendingBatches)
            {
                return new Error(ErrorCode.Overloaded,
                    $"the write queue of partition {partition} is full: {pendingBytes} bytes in {publishes.Count} batches are pending");
            }

            publishes.Add(operation);
            pendingBytes += size;
            isDue |= !mayLinger || pendingBytes > MaxLingeringBytes;
            if (!isDue && !isLingering)
            {
                isLingering = true;
                _ = LingerAsync();
            }

            if (isTurnAsked || !isDue)
            {
                return default;
            }

            isTurnAsked = true;
        }

        scheduler.Schedule(turn);
        return default;
    }

    /// <summary>All that is entered by <paramref name="enter"/> is taken by one turn. It must be quick.</summary>
    public void EnterTogether(Action enter)
    {
        lock (gate)
        {
            enter();
        }
    }

    /// <summary>Asks for work inside a turn; it runs before the publishes that are waiting, also when everything else is refused.</summary>
    /// <param name="on">Gives the turn if none is asked for; null: whoever gives them all.</param>
    public void Post(Action command, ITurnScheduler? on = null)
    {
        lock (gate)
        {
            commands.Add(command);
            if (isTurnAsked)
            {
                return;
            }

            isTurnAsked = true;
        }

        (on ?? scheduler).Schedule(turn);
    }

    /// <summary>As <see cref="Post"/>; completes when the work is done or has failed the partition.</summary>
    public Task PostAsync(Action command, ITurnScheduler? on = null)
    {
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(() =>
        {
            try
            {
                command();
            }
            finally
            {
                done.TrySetResult();
            }
        }, on);
        return done.Task;
    }

    /// <summary>Refuses everything from now on. A failure is told rather than that the partition is closing, whichever came first.</summary>
    public void Close(Error why)
    {
        lock (gate)
        {
            if (why.Code != ErrorCode.ShuttingDown || Refusal.Code == ErrorCode.None)
            {
                refusal.Write(why);
            }
        }
    }

    /// <summary>Turns that are asked for from now on are given by another scheduler. They still never overlap.</summary>
    public void MoveTo(ITurnScheduler other) => scheduler = other;

    /// <summary>The turn takes everything that waits, and leaves its empty lists for what comes next.</summary>
    public void Take(ref List<PublishOperation> takenPublishes, ref List<Action> takenCommands)
    {
        lock (gate)
        {
            (takenPublishes, publishes) = (publishes, takenPublishes);
            (takenCommands, commands) = (commands, takenCommands);
            (pendingBytes, isDue) = (0, false);
        }
    }

    /// <summary>The turn is over: asks for the next one if something came in meanwhile.</summary>
    public void EndTurn()
    {
        lock (gate)
        {
            isTurnAsked = isDue || commands.Count > 0;
            if (!isTurnAsked)
            {
                return;
            }
        }

        scheduler.Schedule(turn);
    }

    /// <summary>Never fails.</summary>
    private async Task LingerAsync()
    {
        await Task.Delay(Lingering.OfBatches, time);
        lock (gate)
        {
            (isLingering, isDue) = (false, publishes.Count > 0);
            if (isTurnAsked || !isDue)
            {
                return;
            }

            isTurnAsked = true;
        }

        scheduler.Schedule(turn);
    }
}
