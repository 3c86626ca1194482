namespace GoQueue.Client.Groups;

/// <summary>
/// Holds the acknowledgements of finished handlers between a poll response and the next poll, which carries them (ADR 0086). They go to
/// their <see cref="SettleBatcher"/> instead if no poll follows soon. Thread-safe.
/// </summary>
internal sealed class PollAcks : IDisposable
{
    /// <summary>
    /// How long an acknowledgement waits for a poll, and a poll for acknowledgements. It uses the system clock, because a test clock that
    /// stands still would stall the worker.
    /// </summary>
    private static readonly TimeSpan MaxHold = TimeSpan.FromMilliseconds(5);

    private readonly Lock gate = new();
    private readonly Timer timer;
    private SettleBatch? held;
    private TaskCompletionSource? gathered; // null while a poll is in flight, or will carry nothing
    private int expected;
    private volatile bool wasSlow;

    public PollAcks() => timer = new Timer(static self => ((PollAcks)self!).Release(), this, Timeout.Infinite, Timeout.Infinite);

    /// <summary>Starts to hold acknowledgements. Call it before the messages of a response reach the handlers.</summary>
    public void Open(int messages)
    {
        lock (gate)
        {
            gathered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            expected = messages;
        }
    }

    /// <summary>Acknowledges a message with the next poll. Returns false if the caller must settle the message.</summary>
    public bool TryAdd(LeaseRun run, long offset, TimeSpan handlerTime)
    {
        bool isSlow = handlerTime > MaxHold;
        if (wasSlow != isSlow)
        {
            wasSlow = isSlow; // written only on a change, because all handlers share the field
        }

        if (Volatile.Read(ref gathered) is null)
        {
            return false;
        }

        lock (gate)
        {
            if (gathered is null)
            {
                return false;
            }

            if (--expected == 0)
            {
                gathered.SetResult();
            }

            // The acknowledgement must not overtake an extension of its lease.
            if (!run.Batcher.IsIdle || !run.TryClose(offset))
            {
                return false;
            }

            if (held is null)
            {
                held = new SettleBatch(SettlementOperation.Ack, []);
                timer.Change(MaxHold, Timeout.InfiniteTimeSpan);
            }

            held.Add(run, offset, 1);
            return true;
        }
    }

    /// <summary>Stops waiting for a message whose acknowledgement a poll cannot carry.</summary>
    public void Skip()
    {
        lock (gate)
        {
            if (gathered is not null && --expected == 0)
            {
                gathered.SetResult();
            }
        }
    }

    /// <summary>Waits briefly for the handlers of the last response, unless the last handler was slow.</summary>
    public async Task GatherAsync()
    {
        if (!wasSlow && Volatile.Read(ref gathered) is { } all)
        {
            await all.Task.WaitAsync(MaxHold).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns the acknowledgements for a poll, or null if there are none.</summary>
    /// <param name="batcher">The batcher of the polled node, which handles the results.</param>
    public CarriedAcks? Take(SettleBatcher batcher)
    {
        lock (gate)
        {
            return Close() is { } batch ? new CarriedAcks(batcher, batch) : null;
        }
    }

    /// <summary>Sends the held acknowledgements in their own request, and holds no more until the next response.</summary>
    public void Release()
    {
        lock (gate)
        {
            foreach (LeasePart part in Close()?.PartsInOrder() ?? [])
            {
                part.Run.Batcher.Add(SettlementOperation.Ack, part.Run, part.First, part.Count);
            }
        }
    }

    public void Dispose()
    {
        Release();
        timer.Dispose();
    }

    private SettleBatch? Close()
    {
        SettleBatch? batch = held;
        if (batch is not null)
        {
            timer.Change(Timeout.Infinite, Timeout.Infinite);
        }

        (held, gathered) = (null, null);
        return batch;
    }
}
