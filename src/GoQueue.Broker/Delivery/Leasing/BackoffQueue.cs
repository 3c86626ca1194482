using GoQueue.Core;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>The messages that wait for their next attempt, by its time. The caller provides locking.</summary>
internal sealed class BackoffQueue : PriorityQueue<MessageRun, TimeSpan>
{
    private Queue<(MessageRun Run, TimeSpan Until)>? unreached;

    public bool HasUnreached => unreached is { Count: > 0 };

    /// <summary>The restored retries that wait until the scan has passed all earlier messages.</summary>
    public IEnumerable<MessageRun> Unreached => unreached?.Select(static one => one.Run) ?? [];

    /// <summary>Call in offset order.</summary>
    public void AddUnreached(in MessageRun run, TimeSpan until) => (unreached ??= []).Enqueue((run, until));

    /// <summary>Queues the retries below the scan position, except those that a commit has settled.</summary>
    public void Reach(Offset position, Offset committed)
    {
        while (unreached is { Count: > 0 } && unreached.Peek().Run.First < position)
        {
            (MessageRun run, TimeSpan until) = unreached.Dequeue();
            if (run.End > committed)
            {
                Enqueue(run.Skip((int)Math.Max(0, committed - run.First)), until);
            }
        }
    }

    /// <summary>Returns the messages whose backoff ends after a time.</summary>
    public IEnumerable<OffsetRange> DueAfter(TimeSpan time) =>
        UnorderedItems.Where(one => one.Priority > time).Select(static one => new OffsetRange(one.Element.First, one.Element.End));

    /// <summary>Ends the backoff of the obsolete messages.</summary>
    public void End(OffsetSet obsolete)
    {
        List<(MessageRun, TimeSpan)> all = [];
        foreach ((MessageRun run, TimeSpan until) in UnorderedItems)
        {
            for (Offset first = run.First, end; first < run.End; first = end)
            {
                bool isObsolete = obsolete.Contains(first, out end);
                end = Offset.Min(end, run.End);
                all.Add((run with { First = first, Count = (int)(end - first) }, isObsolete ? TimeSpan.Zero : until));
            }
        }

        Clear();
        EnqueueRange(all);
    }
}
