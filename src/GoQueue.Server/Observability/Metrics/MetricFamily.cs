using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Prometheus;

namespace GoQueue.Server.Observability.Metrics;

/// <summary>
/// All series of one instrument. Thread-safe; measurements on hot paths find their series without locking or allocating. Label sets beyond
/// the cardinality limit are merged into one overflow series.
/// </summary>
internal sealed class MetricFamily
{
    public const int MaxSeries = 1000;

    /// <summary>The buckets, in seconds, for histograms that specify none.</summary>
    private static readonly double[] DefaultBuckets = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    private readonly ConcurrentDictionary<int, MetricSeries> byHash = new();
    private readonly Lock making = new();
    private readonly List<MetricSeries> all = []; // without the overflow series
    private readonly List<(KeyValuePair<string, object?>[] Tags, double Value)> unassigned = []; // used only by the current scrape
    private readonly MetricName name;
    private readonly bool isObserved;
    private readonly Func<string[], string[], ChildBase> make;
    private MetricSeries? plain;
    private MetricSeries? overflow;
    private double removedCount;

    /// <param name="factory">Creates a series on the first measurement with its labels.</param>
    public MetricFamily(Instrument instrument, MetricFactory factory)
    {
        name = MetricName.Of(instrument);
        isObserved = instrument.IsObservable;
        string help = (instrument.Description ?? instrument.Name)
            .Replace("\\", @"\\", StringComparison.Ordinal)
            .Replace("\n", @"\n", StringComparison.Ordinal);
        Type kind = instrument.GetType().GetGenericTypeDefinition();
        IsSet = isObserved || kind == typeof(Gauge<>);
        if (kind == typeof(Histogram<>))
        {
            HistogramConfiguration buckets = new() { Buckets = BucketsOf(instrument) };
            make = (labels, values) => factory.CreateHistogram(name.Text, help, labels, buckets).WithLabels(values);
        }
        else if (kind == typeof(Counter<>) || kind == typeof(ObservableCounter<>))
        {
            make = (labels, values) => factory.CreateCounter($"{name.Text}_total", help, labels).WithLabels(values);
        }
        else
        {
            make = (labels, values) => factory.CreateGauge(name.Text, help, labels).WithLabels(values);
        }
    }

    /// <summary>Name without the suffix that counters get.</summary>
    public string Name => name.Text;

    /// <summary>The sum of a counter over all labels, including removed series.</summary>
    public double Sum
    {
        get
        {
            lock (making)
            {
                return removedCount + (overflow?.Count ?? 0) + all.Sum(static series => series.Count);
            }
        }
    }

    /// <summary>Whether measurements are absolute values instead of increments.</summary>
    private bool IsSet { get; }

    public void Measure(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags, int round)
    {
        MetricSeries? series = Find(tags);
        if (series is null && isObserved)
        {
            unassigned.Add((tags.ToArray(), value * name.Scale));
            return;
        }

        (series ?? Make(tags)).Measure(value * name.Scale, IsSet, round);
    }

    /// <summary>
    /// Removes the observable series that this scrape did not report, and the other series that name a deleted resource. New observable
    /// series then take the free slots.
    /// </summary>
    public void EndScrape(int round, Predicate<KeyValuePair<string, object?>> isDeleted)
    {
        lock (making)
        {
            all.FindAll(series => isObserved ? series.Round != round : Array.Exists(series.Tags, isDeleted)).ForEach(Remove);

            double excess = 0;
            foreach ((KeyValuePair<string, object?>[] tags, double value) in unassigned)
            {
                MetricSeries series = Make(tags);
                excess += series == overflow ? value : 0;
                series.Measure(series == overflow ? excess : value, isSet: true, round);
            }

            unassigned.Clear();
            if (isObserved && overflow is not null && overflow.Round != round)
            {
                overflow.Remove();
                overflow = null;
            }
        }
    }

    private void Remove(MetricSeries series)
    {
        int hash = MetricSeries.HashOf(series.Tags);
        if (all.Find(other => other.NextOfHash == series) is { } previous)
        {
            previous.NextOfHash = series.NextOfHash;
        }
        else if (series.NextOfHash is { } next)
        {
            byHash[hash] = next;
        }
        else
        {
            byHash.TryRemove(hash, out _);
        }

        plain = plain == series ? null : plain;
        removedCount += series.Count;
        all.Remove(series);
        series.Remove();
    }

    private MetricSeries? Find(ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        if (tags.IsEmpty && plain is not null)
        {
            return plain;
        }

        int hash = MetricSeries.HashOf(tags);
        if (byHash.TryGetValue(hash, out MetricSeries? series))
        {
            for (MetricSeries? candidate = series; candidate is not null; candidate = candidate.NextOfHash)
            {
                if (candidate.Has(tags))
                {
                    return candidate;
                }
            }
        }

        return null;
    }

    private MetricSeries Make(ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        lock (making)
        {
            if (Find(tags) is { } existing)
            {
                return existing; // another thread created it first
            }

            if (all.Count >= MaxSeries)
            {
                return overflow ??= Create([new("otel_metric_overflow", "true")], null);
            }

            int hash = MetricSeries.HashOf(tags);
            MetricSeries series = Create(tags.ToArray(), byHash.GetValueOrDefault(hash));
            all.Add(series);
            byHash[hash] = series;
            if (tags.IsEmpty)
            {
                plain = series;
            }

            return series;
        }
    }

    private MetricSeries Create(KeyValuePair<string, object?>[] tags, MetricSeries? nextOfHash)
    {
        ChildBase values = make(
            [.. tags.Select(static tag => MetricName.Sanitize(tag.Key))],
            [.. tags.Select(static tag => tag.Value?.ToString() ?? string.Empty)]
        );
        return new(tags, values, nextOfHash);
    }

    private double[] BucketsOf(Instrument instrument)
    {
        double[] named = instrument switch
        {
            Histogram<double> { Advice.HistogramBucketBoundaries: { } bounds } => [.. bounds],
            Histogram<long> { Advice.HistogramBucketBoundaries: { } bounds } => [.. bounds.Select(bound => (double)bound)],
            Histogram<int> { Advice.HistogramBucketBoundaries: { } bounds } => [.. bounds.Select(bound => (double)bound)],
            _ => [],
        };
        return named.Length == 0 ? DefaultBuckets : [.. named.Select(bound => bound * name.Scale)];
    }
}
