using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Lanes;

/// <summary>
/// The in-memory backlog of one lane. The least-served fairness key goes next (P6), so keys get equal shares to within one message,
/// regardless of backlog size.
/// </summary>
internal sealed class LaneBacklog
{
    private readonly Dictionary<uint, FairnessKeyQueue> keyQueues = [];
    private readonly PriorityQueue<FairnessKeyQueue, long> turns = new(); // one entry per key, by bytes served
    private long served; // bytes-served count of the last selected key, at selection

    /// <summary>The lane's first unscanned offset.</summary>
    public Offset Next { get; set; }

    /// <summary>Whether fairness keys were seen, which makes it worth scanning further for other keys.</summary>
    public bool IsShared { get; set; }

    public int KeyCount => keyQueues.Count;

    public int Runs { get; private set; }

    public int Messages { get; private set; }

    public bool IsEmpty => Messages == 0;

    /// <summary>The lowest queued offset across all keys. The backlog must not be empty.</summary>
    public Offset Oldest => keyQueues.Values.Min(static queue => queue.First);

    public IEnumerable<FoundRun> Queued => keyQueues.Values.SelectMany(static queue => queue.Queued);

    public void Add(uint key, in FoundRun run)
    {
        if (!keyQueues.TryGetValue(key, out FairnessKeyQueue? queue))
        {
            keyQueues.Add(key, queue = new FairnessKeyQueue(key, served));
            turns.Enqueue(queue, served);
        }

        queue.Add(run);
        Runs++;
        Messages += run.Count;
    }

    /// <summary>Dequeues the next messages, or just one if several keys are waiting.</summary>
    public FoundRun Take(int most, long bytes) => Take(turns.Dequeue(), keyQueues.Count > 1 ? 1 : most, bytes);

    /// <summary>Dequeues the oldest message across all keys.</summary>
    public FoundRun TakeOldest()
    {
        FairnessKeyQueue oldest = keyQueues.Values.MinBy(static queue => queue.First)!;
        turns.Remove(oldest, out _, out _);
        return Take(oldest, 1, 1);
    }

    /// <summary>Drops messages below the position.</summary>
    public void PassTo(Offset position)
    {
        Next = Offset.Max(Next, position);
        if (IsEmpty || Oldest >= position)
        {
            return;
        }

        foreach (FairnessKeyQueue queue in keyQueues.Values.ToArray())
        {
            Runs -= queue.Runs;
            Messages -= queue.PassTo(position);
            Runs += queue.Runs;
            if (queue.Runs == 0)
            {
                keyQueues.Remove(queue.Key);
                turns.Remove(queue, out _, out _);
            }
        }
    }

    private FoundRun Take(FairnessKeyQueue queue, int most, long bytes)
    {
        Runs -= queue.Runs;
        FoundRun taken = queue.Take(most, bytes);
        Runs += queue.Runs;
        Messages -= taken.Count;
        served = Math.Max(served, queue.Served);
        if (queue.Runs > 0)
        {
            turns.Enqueue(queue, queue.Served);
        }
        else
        {
            keyQueues.Remove(queue.Key);
        }

        return taken;
    }
}
