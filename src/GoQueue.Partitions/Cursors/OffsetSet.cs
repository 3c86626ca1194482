using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Partitions.Cursors;

/// <summary>A set of offsets, stored as ranges.</summary>
public sealed class OffsetSet
{
    private readonly List<Offset> bounds = []; // the first offset and the end of each range, ascending

    /// <summary>The end of the last range, or zero.</summary>
    public Offset End => bounds is [.., var last] ? last : Offset.Zero;

    public int RangeCount => bounds.Count / 2;

    /// <summary>The ranges in ascending order. No two are adjacent.</summary>
    public IEnumerable<OffsetRange> Ranges => Within(new OffsetRange(Offset.Zero, End));

    /// <param name="ranges">They can overlap, and have any order.</param>
    public static OffsetSet Of(params IEnumerable<OffsetRange> ranges)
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

    /// <summary>Returns the parts of a range that are in the set.</summary>
    public IEnumerable<OffsetRange> Within(OffsetRange range) => Select(range, isIn: true);

    /// <summary>Returns the parts of a range that are not in the set.</summary>
    public IEnumerable<OffsetRange> Outside(OffsetRange range) => Select(range, isIn: false);

    public OffsetSet Except(OffsetSet other) => Of(Ranges.SelectMany(other.Outside));

    /// <summary>Counts the offsets of a range that are in the set, without an allocation.</summary>
    public long Count(OffsetRange range)
    {
        long count = 0;
        for (Offset at = range.First, end; at < range.End; at = end)
        {
            count += Contains(at, out end) ? Offset.Min(end, range.End) - at : 0;
        }

        return count;
    }

    /// <summary>Breaks the reader unless the ranges ascend.</summary>
    internal static OffsetSet Read(ref FieldReader from)
    {
        OffsetSet set = new();
        for (int left = 2 * from.ReadCount(2 * sizeof(long), int.MaxValue / 2); left > 0; left--)
        {
            set.bounds.Add(new Offset(from.ReadNumber()));
            if (set.bounds is [.., var before, var bound] && bound <= before)
            {
                from.Break();
            }
        }

        return set;
    }

    internal void Write(IBufferWriter<byte> to)
    {
        to.WriteInt32(RangeCount);
        bounds.ForEach(bound => to.WriteInt64(bound.Value));
    }

    private IEnumerable<OffsetRange> Select(OffsetRange range, bool isIn)
    {
        for (Offset at = range.First, end; at < range.End; at = end)
        {
            if (Contains(at, out end) == isIn)
            {
                yield return new OffsetRange(at, Offset.Min(end, range.End));
            }
        }
    }
}
