namespace GoQueue.Broker.Monitoring;

/// <summary>Lag and rates by sample number. Stores only changes, so an idle series has one point. Not thread-safe.</summary>
internal sealed class TimeSeries
{
    private readonly List<Point> points = new(1);

    public int Count => points.Count;

    public void Add(int step, long lag, MessageRates rates)
    {
        if (points.Count == 0 || points[^1].Lag != lag || points[^1].Rates != rates)
        {
            points.Add(new Point(step, lag, rates));
        }
    }

    /// <summary>Returns zeros before the first point. Searches from the end, because callers ask for recent steps.</summary>
    public (long Lag, MessageRates Rates) At(int step)
    {
        for (int i = points.Count - 1; i >= 0; i--)
        {
            if (points[i].Step <= step)
            {
                return (points[i].Lag, points[i].Rates);
            }
        }

        return default;
    }

    /// <summary>Adds the values from a step onwards to the sums.</summary>
    public void AddTo(int first, long[] lags, MessageRates[] rates)
    {
        for (int i = 0; i < points.Count; i++)
        {
            int end = i + 1 < points.Count ? points[i + 1].Step - first : lags.Length;
            for (int at = Math.Max(0, points[i].Step - first); at < end; at++)
            {
                lags[at] += points[i].Lag;
                rates[at] = rates[at].Plus(points[i].Rates);
            }
        }
    }

    public void DropBefore(int step)
    {
        int obsolete = 0;
        while (obsolete + 1 < points.Count && points[obsolete + 1].Step <= step)
        {
            obsolete++;
        }

        points.RemoveRange(0, obsolete);
        if (points.Capacity > 2 * points.Count)
        {
            points.TrimExcess();
        }
    }

    private readonly record struct Point(int Step, long Lag, MessageRates Rates);
}
