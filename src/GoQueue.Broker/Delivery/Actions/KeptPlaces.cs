using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Actions;

/// <summary>
/// Gives a replacing run the place of the run that it has replaced. Behind a backlog, an id that changes often would otherwise never run.
/// The successor is queued when the scan passes that place, and the scan later skips it. The caller provides locking.
/// </summary>
internal sealed class KeptPlaces
{
    /// <summary>Tells the queued successor from the entry that a scan finds.</summary>
    private static readonly DeliveryAttempts Advanced = new() { Returns = 1 };

    private readonly Dictionary<Offset, Offset> places = []; // by successor
    private readonly SortedSet<(Offset Place, Offset Successor)> waiting = [];
    private readonly SortedSet<Offset> queued = [];
    private int prunesAt;

    public long SizeBytes => places.Count * 160L;

    public bool HasWaiting => waiting.Count > 0;

    /// <summary>The offset after the last queued successor.</summary>
    public Offset End => queued.Count == 0 ? Offset.None : queued.Max.Next;

    public void Add(Offset replaced, Offset successor)
    {
        Offset place = Offset.Min(Take(replaced), Take(successor));
        places[successor] = place;
        waiting.Add((place, successor));

        Offset Take(Offset run)
        {
            Offset known = places.Remove(run, out Offset found) ? found : run;
            waiting.Remove((known, run));
            return known;
        }
    }

    /// <summary>Queues the committed successors whose places a scan in log order has passed.</summary>
    public void Advance(GroupLeases leases, Offset stableEnd)
    {
        foreach (
            (Offset place, Offset successor) in waiting
                .TakeWhile(one => one.Place < leases.Next)
                .Where(one => one.Successor < stableEnd)
                .ToArray()
        )
        {
            waiting.Remove((place, successor));
            if (successor >= leases.Next && !(leases.SettledFrom(successor)?.First <= successor) && queued.Add(successor))
            {
                leases.GiveBack(new MessageRun(successor, 1, Advanced));
            }
        }
    }

    /// <param name="end">Exclusive, and greater than <paramref name="first"/>.</param>
    public bool Overlaps(Offset first, Offset end) => queued.Count > 0 && queued.GetViewBetween(first, new Offset(end.Value - 1)).Count > 0;

    /// <summary>Returns whether a scan has found a successor that is already queued, and must discard it.</summary>
    public bool TryTake(Offset message, DeliveryAttempts? known) =>
        known is null or { Returns: 0, Deliveries: 0 } && queued.Remove(message);

    /// <summary>Forgets the runs that polls know to be settled, whenever the number of runs has doubled.</summary>
    public void RemoveSettled(GroupCursor cursor)
    {
        if (places.Count + queued.Count > prunesAt)
        {
            queued.RemoveWhere(cursor.IsSettled);
            waiting.RemoveWhere(one => cursor.IsSettled(one.Successor));
            places.Keys.Where(cursor.IsSettled).ToList().ForEach(one => places.Remove(one));
            prunesAt = 2 * (places.Count + queued.Count);
        }
    }
}
