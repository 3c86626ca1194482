namespace GoQueue.Simulation.Invariants;

/// <summary>
/// When the records of one replica came in, at the earliest that its node may take them for: by its wall clock, which jumps. What came in
/// while the clock was ahead counts from when that is seen, so the lowest time since counts here.
/// </summary>
internal sealed class Arrivals
{
    private readonly List<(long End, long Time)> known = []; // rising in both

    /// <summary>The log ends there at that time.</summary>
    public void Sees(long end, long time)
    {
        while (known.Count > 0 && (known[^1].End > end || known[^1].Time > time))
        {
            (long cut, long before) = known[^1];
            known.RemoveAt(known.Count - 1);
            bool isCutInside = cut > end && before <= time && (known.Count == 0 || known[^1].End < end);
            if (isCutInside)
            {
                known.Add((end, before));
                return;
            }
        }

        if (known.Count == 0 || known[^1].End < end)
        {
            known.Add((end, time));
        }
    }

    public long Of(long offset)
    {
        int index = known.FindIndex(entry => entry.End > offset);
        return index < 0 ? long.MaxValue : known[index].Time;
    }

    public void Clear() => known.Clear();
}
