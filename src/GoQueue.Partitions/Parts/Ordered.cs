using GoQueue.Core;

namespace GoQueue.Partitions.Parts;

/// <summary>Binary search in lists sorted by offset.</summary>
internal static class Ordered
{
    /// <summary>Returns the index of the last item that starts at or before the offset, or -1.</summary>
    public static int LastFrom<T>(List<T> all, Offset offset, Func<T, Offset> firstOf)
    {
        int low = 0;
        int high = all.Count - 1;
        while (low <= high)
        {
            int middle = (low + high) / 2;
            if (firstOf(all[middle]) <= offset)
            {
                low = middle + 1;
            }
            else
            {
                high = middle - 1;
            }
        }

        return high;
    }
}
