using Prometheus;

namespace GoQueue.Server.Observability.Metrics;

/// <summary>One instrument with one label set. Thread-safe and lock-free.</summary>
/// <param name="values">A counter, gauge or histogram of prometheus-net.</param>
internal sealed class MetricSeries(KeyValuePair<string, object?>[] tags, ChildBase values, MetricSeries? nextOfHash)
{
    private int round;

    public MetricSeries? NextOfHash { get; set; } = nextOfHash;

    public KeyValuePair<string, object?>[] Tags => tags;

    /// <summary>The number of the scrape in which the series was last measured.</summary>
    public int Round => Volatile.Read(ref round);

    /// <summary>The value of a counter; 0 for other types.</summary>
    public double Count => values is Counter.Child counter ? counter.Value : 0;

    public bool Has(ReadOnlySpan<KeyValuePair<string, object?>> other)
    {
        if (other.Length != tags.Length)
        {
            return false;
        }

        for (int i = 0; i < tags.Length; i++)
        {
            if (tags[i].Key != other[i].Key || !(ReferenceEquals(tags[i].Value, other[i].Value) || Equals(tags[i].Value, other[i].Value)))
            {
                return false;
            }
        }

        return true;
    }

    public static int HashOf(ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        HashCode hash = default;
        foreach ((string _, object? tag) in tags)
        {
            hash.Add(tag);
        }

        return hash.ToHashCode();
    }

    /// <param name="value">In the base unit.</param>
    /// <param name="isSet">Whether the value is absolute instead of an increment.</param>
    /// <param name="now">Number of the scrape.</param>
    public void Measure(double value, bool isSet, int now)
    {
        Volatile.Write(ref round, now);
        switch (values)
        {
            case Histogram.Child histogram:
                histogram.Observe(value);
                break;
            case Counter.Child counter when isSet:
                counter.IncTo(value);
                break;
            case Counter.Child counter when value >= 0: // also excludes NaN, which would persist forever
                counter.Inc(value);
                break;
            case Gauge.Child gauge when isSet:
                gauge.Set(value);
                break;
            case Gauge.Child gauge:
                gauge.Inc(value);
                break;
        }
    }

    /// <summary>Removes the series from the export permanently.</summary>
    public void Remove() => values.Remove();
}
