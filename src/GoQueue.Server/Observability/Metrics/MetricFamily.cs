using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Prometheus;

namespace GoQueue.Server.Observability.Metrics;

/// <summary>
/// All series of one instrument. Thread-safe; measurements on hot paths find their series without locking or allocating. Label sets beyond
/// the cardinality limit are merged into one overflow series. Active series displace idle ones.
/// </summary>
internal sealed class MetricFamily
{
    public const int MaxSeries = 1000;

    /// <summary>The slots that a full family frees in one scrape. A counter that starts at zero does not take them.</summary>
    private const int SpareSeries = 100;

    /// <summary>A recorded series keeps its slot for this many scrapes after its last change.</summary>
    private const int IdleRounds = 20;

    /// <summary>The buckets, in seconds, for histograms that specify none.</summary>
    private static readonly double[] DefaultBuckets = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    private readonly ConcurrentDictionary<int, MetricSeries> byHash = new();
    private readonly Lock making = new();
    private readonly List<MetricSeries> all = []; // without the overflow series
    private readonly List<Observation> observed = []; // used only by the current scrape
    private readonly MetricName name;
    private readonly bool isObserved;
    private readonly Func<string[], string[], ChildBase> make;
    private MetricSeries? plain;
    private MetricSeries? overflow;
    private double removedCount;
    private readonly bool isCounter;
    private Dictionary<int, (double Value, int Round)> changes = []; // of observed counters beyond the limit, by the hash of their labels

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
            isCounter = true;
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

    private MetricSeries Overflow => overflow ??= Create([new("otel_metric_overflow", "true")], null);

    public void Measure(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags, int round)
    {
        MetricSeries? series = Find(tags);
        if (isObserved)
        {
            observed.Add(new Observation(series?.Tags ?? tags.ToArray(), value * name.Scale, series));
        }
        else if (!isCounter || value != 0 || (series is null && all.Count < MaxSeries - SpareSeries))
        {
            (series ?? (all.Count >= MaxSeries ? overflow : null) ?? Make(tags)).Measure(value * name.Scale, IsSet, round);
        }
    }

    /// <summary>Exports this scrape's observations, or else removes the series that name a deleted resource.</summary>
    public void EndScrape(int round, Predicate<KeyValuePair<string, object?>[]> isDeleted)
    {
        lock (making)
        {
            if (isObserved)
            {
                ExportObserved(round);
                return;
            }

            all.FindAll(series => isDeleted(series.Tags)).ForEach(Remove);
            if (all.Count >= MaxSeries && overflow?.Round >= round - 1)
            {
                all.Where(series => round - series.Round > IdleRounds || (isCounter && series.Count == 0))
                    .OrderBy(static series => series.Round)
                    .Take(SpareSeries)
                    .ToList()
                    .ForEach(Remove);
            }
        }
    }

    private void ExportObserved(int round)
    {
        List<Observation> ranked = observed.Count > MaxSeries ? Rank(round) : observed;

        // A counter that has decreased belongs to a re-created resource.
        HashSet<MetricSeries?> kept =
        [
            .. ranked.Take(MaxSeries).Where(one => !isCounter || one.Value >= one.Series?.Count).Select(static one => one.Series),
        ];
        all.FindAll(series => !kept.Contains(series)).ForEach(Remove);
        foreach (Observation one in ranked.Take(MaxSeries))
        {
            Make(one.Tags).Measure(one.Value, isSet: true, round);
        }

        if (ranked.Count > MaxSeries)
        {
            IEnumerable<double> rest = ranked.Skip(MaxSeries).Select(static one => one.Value);
            Overflow.Measure(name.Unit == "seconds" ? rest.Max() : rest.Sum(), isSet: true, round);
        }
        else
        {
            overflow?.Remove();
            overflow = null;
            changes.Clear();
        }

        observed.Clear();
    }

    /// <summary>Prefers the largest gauges and the counters that changed last. A tie keeps the existing series.</summary>
    private List<Observation> Rank(int round)
    {
        Dictionary<int, (double Value, int Round)> before = changes;
        changes = [];
        return
        [
            .. observed
                .OrderByDescending(one => isCounter ? LastChangeOf(one) : Math.Abs(one.Value))
                .ThenBy(static one => one.Series is null),
        ];

        int LastChangeOf(Observation one)
        {
            int hash = MetricSeries.HashOf(one.Tags);
            (double Value, int Round) known = before.GetValueOrDefault(hash);
            return (changes[hash] = known.Value == one.Value ? known : (one.Value, round)).Round;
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
                return Overflow;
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

    private readonly record struct Observation(KeyValuePair<string, object?>[] Tags, double Value, MetricSeries? Series);
}
