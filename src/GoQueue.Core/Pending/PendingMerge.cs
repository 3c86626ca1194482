namespace GoQueue.Core;

/// <summary>
/// Merges sorted runs of entries in ascending key order. For equal keys, only the entry of the newest run is returned. Tombstones are also
/// returned; a caller that reads all runs skips them.
/// </summary>
public static class PendingMerge
{
    /// <param name="newestFirst">The runs, each in ascending key order. They are read lazily as the result is enumerated.</param>
    public static IEnumerable<PendingEntry> Of(IReadOnlyList<IEnumerable<PendingEntry>> newestFirst)
    {
        IEnumerator<PendingEntry>[] runs = [.. newestFirst.Select(static run => run.GetEnumerator())];
        try
        {
            PriorityQueue<int, MergeCursor> next = new(runs.Length);
            for (int age = 0; age < runs.Length; age++)
            {
                if (runs[age].MoveNext())
                {
                    next.Enqueue(age, new MergeCursor(runs[age].Current.Key, age));
                }
            }

            PendingKey? last = null;
            while (next.TryPeek(out int age, out MergeCursor position))
            {
                if (position.Key != last)
                {
                    last = position.Key;
                    yield return runs[age].Current;
                }

                if (runs[age].MoveNext())
                {
                    next.DequeueEnqueue(age, new MergeCursor(runs[age].Current.Key, age));
                }
                else
                {
                    next.Dequeue();
                }
            }
        }
        finally
        {
            foreach (IEnumerator<PendingEntry> run in runs)
            {
                run.Dispose();
            }
        }
    }

    /// <summary>Orders runs by their current key. For equal keys, the newest run is first.</summary>
    private readonly record struct MergeCursor(PendingKey Key, int Age) : IComparable<MergeCursor>
    {
        public int CompareTo(MergeCursor other) => Key.CompareTo(other.Key) is var order and not 0 ? order : Age.CompareTo(other.Age);
    }
}
