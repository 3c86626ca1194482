using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>
/// The ranges that were settled above a group's position when the leader loaded it. They are never trimmed, because a lane may scan below
/// the other lanes' positions.
/// </summary>
/// <param name="ranges">In offset order.</param>
internal sealed class SettledRanges(OffsetRange[] ranges)
{
    public Offset End => ranges is [.., var last] ? last.End : Offset.None;

    /// <summary>Returns the first range that ends after the position, or null.</summary>
    public OffsetRange? From(Offset position)
    {
        int low = 0;
        int high = ranges.Length;
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (ranges[middle].End > position)
            {
                high = middle;
            }
            else
            {
                low = middle + 1;
            }
        }

        return low < ranges.Length ? ranges[low] : null;
    }

    /// <summary>Returns the first offset from the position on that is in no range.</summary>
    public Offset Skip(Offset position)
    {
        while (From(position) is { } range && range.First <= position)
        {
            position = range.End;
        }

        return position;
    }
}
