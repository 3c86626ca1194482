using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <summary>Says of the offsets of a partition, most of which come in order, whether they are leased.</summary>
public struct LeaseCursor(IReadOnlyList<LeasedRange> leases)
{
    private int at;
    private Offset newest;

    /// <summary>The range of the last offset that was leased.</summary>
    public readonly LeasedRange Current => leases[at];

    public bool Covers(Offset offset)
    {
        at = offset < newest ? 0 : at; // urgent batches come first
        newest = offset;
        while (at < leases.Count && leases[at].First + leases[at].Count <= offset)
        {
            at++;
        }

        return at < leases.Count && leases[at].First <= offset;
    }
}
