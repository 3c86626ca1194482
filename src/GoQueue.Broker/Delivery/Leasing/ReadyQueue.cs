using GoQueue.Broker.Delivery.Lanes;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>
/// The scanned messages that wait only for a poll, lowest offset first. A message that keeps returning first yields to other messages, so
/// that it cannot starve them (Q22). A poll can take it after <see cref="Admit"/>. The caller provides locking.
/// </summary>
internal sealed class ReadyQueue
{
    /// <summary>Bounds the time of <see cref="Lanes"/>.</summary>
    private const int MaxExamined = 64;

    private readonly PriorityQueue<MessageRun, (Offset Rank, long Turn)> admitted = new();
    private readonly List<YieldingLane> yielding = []; // none is empty
    private Offset highest = Offset.Zero;
    private long turn;

    public bool IsEmpty => admitted.Count == 0 && !HasYielding;

    public bool HasYielding => yielding.Count > 0;

    /// <summary>The number of runs that a poll can take now.</summary>
    public int Admitted => admitted.Count;

    public IEnumerable<MessageRun> All =>
        admitted
            .UnorderedItems.Select(static one => one.Element)
            .Concat(yielding.SelectMany(static lane => lane.UnorderedItems, static (_, one) => one.Element));

    public void Add(in MessageRun run)
    {
        if (run.History.Yields > 0)
        {
            YieldingIn(run.History.Lane).Enqueue(run, (turn, run.First));
            return;
        }

        admitted.Enqueue(run, (run.First, 0));
        highest = Offset.Max(highest, run.First + (run.Count - 1));
    }

    /// <summary>Dequeues up to <paramref name="max"/> messages.</summary>
    public bool TryTake(int max, out MessageRun run)
    {
        if (admitted.TryDequeue(out run, out (Offset Rank, long Turn) order) && run.Count > max)
        {
            // The poll may give back some of its part. The rest must follow that, or an offset commit would skip it.
            admitted.Enqueue(run.Skip(max), order.Turn == 0 ? (run.First + max, 0) : order);
            run = run with { Count = max };
        }

        return run.Count > 0;
    }

    /// <summary>Dequeues the next run if it starts within the range.</summary>
    public bool TryTake(OffsetRange range, out MessageRun run) =>
        admitted.TryPeek(out run, out _) && run.First >= range.First && run.First < range.End && admitted.TryDequeue(out run, out _);

    /// <summary>Records a delivery. A message yields to its own priority or, if that has no other messages, to any priority.</summary>
    public void Delivered(in MessageRun run, LaneQueues? queues)
    {
        foreach (YieldingLane lane in yielding)
        {
            if (!run.History.KeepsReturning && (lane.Priority == run.History.Lane || lane.IsAloneIn(queues)))
            {
                lane.Yielded += run.Count;
            }
        }
    }

    /// <summary>Admits the messages that have yielded enough, in the order of their return.</summary>
    /// <param name="spare">How many further messages each priority admits if it has no other messages.</param>
    /// <param name="goesLast">Whether they follow all admitted messages, instead of those with lower offsets.</param>
    public void Admit(int spare, LaneQueues? queues, bool goesLast)
    {
        foreach (YieldingLane lane in yielding)
        {
            long left = lane.IsAloneIn(queues) ? spare : 0;
            while (lane.TryPeek(out MessageRun run, out _) && Math.Max(left, lane.Yielded / run.History.Yields) is > 0 and long due)
            {
                run = lane.Take(int.CreateSaturating(due));
                left -= run.Count;
                lane.Yielded = Math.Max(0, lane.Yielded - ((long)run.Count * run.History.Yields));
                admitted.Enqueue(run with { History = run.History with { Yields = 0 } }, (goesLast ? highest : run.First, ++turn));
            }
        }

        yielding.RemoveAll(static lane => lane.Count == 0);
    }

    /// <summary>Returns the lanes of the next messages as bits. The lane of a later one is found when a poll sorts them.</summary>
    public int Lanes()
    {
        int lanes = HasYielding ? yielding.Sum(static lane => Readiness.BitOf(lane.Priority)) : 0;
        int left = MaxExamined;
        foreach ((MessageRun run, _) in admitted.UnorderedItems)
        {
            lanes |= Readiness.BitOf(run.History.Lane);
            if (--left == 0)
            {
                break;
            }
        }

        return lanes;
    }

    public void Clear()
    {
        admitted.Clear();
        yielding.Clear();
    }

    private YieldingLane YieldingIn(PriorityLane priority)
    {
        if (yielding.Find(one => one.Priority == priority) is not { } lane)
        {
            yielding.Add(lane = new YieldingLane(priority));
        }

        return lane;
    }

    private sealed class YieldingLane(PriorityLane priority) : PriorityQueue<MessageRun, (long Turn, Offset First)>
    {
        public PriorityLane Priority => priority;

        /// <summary>The other messages that were delivered, and that no admission has used.</summary>
        public long Yielded { get; set; }

        public bool IsAloneIn(LaneQueues? queues) => queues?.Of(priority).IsEmpty is not false;

        public MessageRun Take(int max)
        {
            if (TryDequeue(out MessageRun run, out (long, Offset) order) && run.Count > max)
            {
                Enqueue(run.Skip(max), order);
                run = run with { Count = max };
            }

            return run;
        }
    }
}
