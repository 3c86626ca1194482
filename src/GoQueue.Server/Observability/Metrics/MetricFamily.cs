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
    private readonly List<MetricSeries> all = [];
    private readonly MetricName name;
    private readonly bool isObserved;
    private readonly Func<string[], string[], ChildBase> make;
    private MetricSeries? plain;
    private MetricSeries? overflow;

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

    /// <summary>The sum of a counter over all labels.</summary>
    public double Sum
    {
        get
        {
            lock (making)
            {
                return all.Sum(static series => series.Count);
            }
        }
    }

    /// <summary>Whether measurements are absolute values instead of increments.</summary>
    private bool IsSet { get; }

    public void Measure(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags, int round) =>
        SeriesOf(tags).Measure(value * name.Scale, IsSet, round);

    /// <summary>Hides the observable series that were not reported in this scrape.</summary>
    public void HideUnseen(int round)
    {
        if (!isObserved)
        {
            return;
        }

        lock (making)
        {
            foreach (MetricSeries series in all)
            {
                series.HideUnless(round);
            }
        }
    }

    private MetricSeries SeriesOf(ReadOnlySpan<KeyValuePair<string, object?>> tags)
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

        return Make(hash, tags);
    }

    private MetricSeries Make(int hash, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        lock (making)
        {
            MetricSeries? first = byHash.GetValueOrDefault(hash);
            for (MetricSeries? candidate = first; candidate is not null; candidate = candidate.NextOfHash)
            {
                if (candidate.Has(tags))
                {
                    return candidate; // another thread created it first
                }
            }

            if (all.Count >= MaxSeries)
            {
                return overflow ??= Add([new("otel_metric_overflow", "true")], null);
            }

            MetricSeries series = Add(tags.ToArray(), first);
            byHash[hash] = series;
            if (tags.IsEmpty)
            {
                plain = series;
            }

            return series;
        }
    }

    private MetricSeries Add(KeyValuePair<string, object?>[] tags, MetricSeries? nextOfHash)
    {
        ChildBase values = make(
            [.. tags.Select(static tag => MetricName.Sanitize(tag.Key))],
            [.. tags.Select(static tag => tag.Value?.ToString() ?? string.Empty)]
        );
        MetricSeries series = new(tags, values, nextOfHash);
        all.Add(series);
        return series;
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
