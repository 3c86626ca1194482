using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.History.Checking.Queues;

/// <summary>
/// Checks that a group receives only messages that match its filter (Q13) and stays within its limits (Q14). A matching message that was
/// skipped is reported as Q1.
/// </summary>
internal sealed class PolicyCheck(CheckContext context) : Check(context)
{
    private const double BurstSeconds = 0.1;

    /// <summary>The rate is checked for every window of up to this many deliveries, and for every window from the first delivery.</summary>
    private const int MaxWindow = 1000;

    private readonly List<Grant> grants = []; // in order of response
    private readonly Dictionary<(MessageId Message, string Receipt), long> settledAt = [];

    private long ObservationBound => CheckContext.Nanos(Context.Configuration.ObservationBoundMillis);

    public override void Invoked(HistoryEvent invocation)
    {
        if (invocation.Value is SettleValue settle && Context.Topic(settle.Topic)?.Policy is not null)
        {
            foreach (SettledMessage settled in settle.Messages)
            {
                settledAt.TryAdd((settled.Message, settled.Receipt), invocation.Time);
            }
        }
    }

    public override void Completed(HistoryEvent invocation, HistoryEvent outcome)
    {
        if (outcome is not { Type: EventType.Ok, Value: ReceiveValue receive } || Context.Topic(receive.Topic)?.Policy is null)
        {
            return;
        }

        foreach (Delivery delivery in receive.Deliveries)
        {
            int key = Context.Messages[Context.Messages.Number(delivery.Message)].Key;
            int partition = Context.Partitions.Number(receive.Topic, delivery.Partition);
            grants.Add(new Grant(receive, delivery, key, partition, invocation.Time, outcome));
            if (Context.IsFiltered(receive.Topic, key))
            {
                Report("Q13", $"{delivery.Message} does not match the filter of {receive.Group}", outcome, partition, delivery.Offset);
            }
        }
    }

    public override void Finish()
    {
        foreach (
            IGrouping<(string Topic, string Group), Grant> queue in grants.GroupBy(static one => (one.Receive.Topic, one.Receive.Group))
        )
        {
            TopicConfiguration topic = Context.Topic(queue.Key.Topic)!;

            // The history does not show which node coordinates the group, so each node is allowed one burst.
            int nodes = Math.Max(Context.Configuration.Nodes, topic.ReplicationFactor); // a history need not state its node count
            CheckRate([.. queue], topic.Policy!.RatePerSecond, nodes, queue.Key.Group);
            CheckConcurrency(queue, topic.Policy.Concurrency, topic, queue.Key.Group);
            foreach (IGrouping<int, Grant> key in queue.Where(static one => one.Key >= 0).GroupBy(static one => one.Key))
            {
                CheckRate([.. key], topic.Policy.KeyRatePerSecond, 1, $"one key of {queue.Key.Group}");
                CheckConcurrency(key, topic.Policy.KeyConcurrency, topic, $"one key of {queue.Key.Group}");
            }
        }
    }

    /// <summary>Each delivery happened between its invocation and its response. Every leader change adds one burst.</summary>
    private void CheckRate(Grant[] all, int? perSecond, int bursts, string subject)
    {
        long[] changes = [.. all.Select(static one => one.Partition).Distinct().SelectMany(Context.Leaders.Changes)];
        for (int first = 0; perSecond is { } rate && first < all.Length; first++)
        {
            long from = long.MaxValue;
            for (int last = first; last < all.Length && (first == 0 || last - first < MaxWindow); last++)
            {
                (from, long to, int count) = (Math.Min(from, all[last].Invoked), all[last].Response.Time, last - first + 1);
                double excess = count - (rate * (to - from) / 1e9);
                if (
                    excess > 0
                    && excess > (bursts + changes.Count(at => at > from && at <= to + ObservationBound)) * (1 + (rate * BurstSeconds))
                )
                {
                    Report(
                        "Q14",
                        $"{subject} had {count} deliveries in {(to - from) / 1_000_000} ms, but the limit is {rate} per second",
                        [all[first].Response.Index, all[last].Response.Index]
                    );
                    return;
                }
            }
        }
    }

    /// <summary>Counts only the leases that certainly hold at the time of each response.</summary>
    private void CheckConcurrency(IEnumerable<Grant> all, int? limit, TopicConfiguration topic, string subject)
    {
        List<(Grant Grant, long Until)> held = [];
        Dictionary<(long Response, int Key), long> earlierOfKey = [];
        foreach (Grant grant in limit is null ? [] : all)
        {
            long now = grant.Response.Time;
            long until = Math.Min(
                grant.Invoked + CheckContext.Nanos(grant.Receive.LeaseMillis - Context.Configuration.ClockBoundMillis),
                settledAt.GetValueOrDefault((grant.Delivery.Message, grant.Delivery.Receipt), long.MaxValue)
            );
            if (topic.HasOrderedKeys) // returning a message also revokes the later leases of its key
            {
                (long, int) sameKey = (grant.Response.Index, grant.Key);
                earlierOfKey[sameKey] = until = Math.Min(until, earlierOfKey.GetValueOrDefault(sameKey, until));
            }

            held.Add((grant, until));
            held.RemoveAll(one =>
                one.Until <= now
                || (
                    !topic.HasDurableLeases && Context.Leaders.MayHaveChanged(one.Grant.Partition, one.Grant.Invoked, now, ObservationBound)
                )
            );
            if (held.Count > limit)
            {
                Report(
                    "Q14",
                    $"{subject} had {held.Count} messages in flight, but the limit is {limit}",
                    [held[0].Grant.Response.Index, grant.Response.Index]
                );
                return;
            }
        }
    }

    private sealed record Grant(ReceiveValue Receive, Delivery Delivery, int Key, int Partition, long Invoked, HistoryEvent Response);
}
