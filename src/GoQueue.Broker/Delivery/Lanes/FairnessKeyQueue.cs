using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Lanes;

/// <summary>The backlog of one fairness key in a lane.</summary>
/// <param name="served">The initial bytes-served count, taken from the other keys' current level.</param>
internal sealed class FairnessKeyQueue(uint key, long served)
{
    private readonly PriorityQueue<FoundRun, Offset> runs = new(); // lowest offset first, including redeliveries

    public uint Key => key;

    public long Served { get; private set; } = served;

    public int Runs => runs.Count;

    public Offset First => runs.Peek().First;

    public IEnumerable<FoundRun> Queued => runs.UnorderedItems.Select(static one => one.Element);

    public void Add(in FoundRun run) => runs.Enqueue(run, run.First);

    /// <param name="bytes">The first message always fits.</param>
    public FoundRun Take(int most, long bytes)
    {
        FoundRun run = runs.Dequeue();
        most = (int)Math.Clamp(bytes / Math.Max(1, run.Size), 1, most);
        if (run.Count > most)
        {
            Add(run.Without(most));
        }

        run = run.Take(most);
        Served += run.Count * Math.Max(1, run.Size);
        return run;
    }

    /// <summary>Drops messages below the position and returns their count.</summary>
    public int PassTo(Offset position)
    {
        int passed = 0;
        while (runs.TryPeek(out FoundRun run, out _) && run.First < position)
        {
            int before = (int)Math.Min(run.Count, position - run.First);
            passed += before;
            runs.Dequeue();
            if (before < run.Count)
            {
                Add(run.Without(before));
            }
        }

        return passed;
    }
}
