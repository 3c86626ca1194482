using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Actions;

/// <summary>
/// The entries in a delivery's queues whose messages a late receipt has leased again. The poll that reaches such an entry discards it.
/// The caller provides locking.
/// </summary>
internal sealed class SupersededEntries
{
    private readonly SortedSet<Offset> messages = [];
    private readonly Dictionary<Offset, int> counts = [];

    /// <param name="logStart">No poll reaches the entries below it.</param>
    public void Add(Offset message, Offset logStart)
    {
        while (messages.Count > 0 && messages.Min < logStart)
        {
            counts.Remove(messages.Min);
            messages.Remove(messages.Min);
        }

        messages.Add(message);
        counts[message] = CountOf(message) + 1;
    }

    public int CountOf(Offset message) => counts.GetValueOrDefault(message);

    /// <param name="end">Exclusive, and greater than <paramref name="first"/>.</param>
    public bool Overlaps(Offset first, Offset end) =>
        messages.Count > 0 && messages.GetViewBetween(first, new Offset(end.Value - 1)).Count > 0;

    /// <summary>Returns whether an entry of the message must be discarded, and counts it as discarded.</summary>
    public bool TryTake(Offset message)
    {
        if (!counts.Remove(message, out int count))
        {
            return false;
        }

        if (count > 1)
        {
            counts[message] = count - 1;
        }
        else
        {
            messages.Remove(message);
        }

        return true;
    }
}
