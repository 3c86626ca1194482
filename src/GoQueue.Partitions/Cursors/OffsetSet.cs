using GoQueue.Core;

namespace GoQueue.Partitions.Cursors;

/// <summary>A set of offsets, stored as ranges.</summary>
public sealed class OffsetSet
{
    private readonly List<Offset> bounds = []; // the first offset and the end of each range, ascending

    /// <param name="ranges">They can overlap, and have any order.</param>
    public static OffsetSet Of(IEnumerable<OffsetRange> ranges)
    {
        OffsetSet set = new();
        foreach (OffsetRange range in ranges.OrderBy(static one => one.First))
        {
            set.Add(set.bounds is [.., var last] ? Offset.Max(last, range.First) : range.First, range.End);
        }

        return set;
    }

    /// <summary>Adds a range that starts at or after the end of all earlier ones.</summary>
    public void Add(Offset first, Offset end)
    {
        if (first >= end)
        {
            return;
        }

        if (bounds is [.., var last] && last == first)
        {
            bounds[^1] = end;
        }
        else
        {
            bounds.AddRange(first, end);
        }
    }

    /// <param name="end">The next offset for which the result differs.</param>
    public bool Contains(Offset offset, out Offset end)
    {
        int found = bounds.BinarySearch(offset);
        int next = found < 0 ? ~found : found + 1;
        end = next < bounds.Count ? bounds[next] : new Offset(long.MaxValue);
        return next % 2 == 1;
    }
}
