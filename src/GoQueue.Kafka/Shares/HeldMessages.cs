using GoQueue.Broker.Groups;
using GoQueue.Core;

namespace GoQueue.Kafka.Shares;

/// <summary>
/// Tracks a consumer's leases in one partition. Kafka consumers acknowledge by offset alone, so this stores the delivery that the broker
/// also needs.
/// </summary>
internal sealed class HeldMessages
{
    private readonly List<LeasedRange> held = []; // by offset, without overlap

    public IReadOnlyList<LeasedRange> All => held;

    /// <summary>Adds leases. A redelivery replaces the earlier delivery of the message.</summary>
    public void Add(IEnumerable<LeasedRange> leased)
    {
        foreach (LeasedRange range in leased)
        {
            Take(range.First, range.First + range.Count, static _ => { });
            held.Insert(FindEndAfter(range.First), range);
        }
    }

    /// <summary>Removes the leases in an offset range.</summary>
    /// <returns>The number of messages removed.</returns>
    public int Take(Offset from, Offset upTo, Action<LeasedRange> taken)
    {
        int count = 0;
        int at = FindEndAfter(from);
        while (at < held.Count && held[at].First < upTo)
        {
            LeasedRange range = held[at];
            Offset first = range.First > from ? range.First : from;
            Offset end = range.First + range.Count < upTo ? range.First + range.Count : upTo;
            held.RemoveAt(at);
            if (first > range.First)
            {
                held.Insert(at++, range with { Count = (int)(first - range.First) });
            }

            if (end < range.First + range.Count)
            {
                held.Insert(at, range with { First = end, Count = (int)(range.First + range.Count - end) });
            }

            LeasedRange cut = range with { First = first, Count = (int)(end - first) };
            count += cut.Count;
            taken(cut);
        }

        return count;
    }

    /// <summary>Returns the index of the first range that ends after the offset.</summary>
    private int FindEndAfter(Offset offset)
    {
        (int low, int high) = (0, held.Count);
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = held[middle].First + held[middle].Count <= offset ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
