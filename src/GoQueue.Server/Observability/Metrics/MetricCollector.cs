using System.Diagnostics.Metrics;
using Prometheus;

namespace GoQueue.Server.Observability.Metrics;

/// <summary>Collects the measurements of all this node's instruments in a prometheus-net registry for export.</summary>
internal sealed class MetricCollector : IDisposable
{
    private const string MeterPrefix = "GoQueue";

    private readonly MeterListener listener = new();
    private readonly Lock observing = new();
    private readonly Dictionary<string, MetricFamily> families = new(StringComparer.Ordinal);
    private readonly CollectorRegistry registry = Prometheus.Metrics.NewCustomRegistry();
    private int round;

    /// <param name="factory">Only this factory's meters are collected, which separates nodes in the same process.</param>
    public MetricCollector(IMeterFactory factory)
    {
        Values = Prometheus.Metrics.WithCustomRegistry(registry);
        Values.ExemplarBehavior = ExemplarBehavior.NoExemplars();
        BeforeEach(Observe);
        listener.InstrumentPublished = (instrument, listening) =>
        {
            if (instrument.Meter.Name.StartsWith(MeterPrefix, StringComparison.Ordinal) && ReferenceEquals(instrument.Meter.Scope, factory))
            {
                listening.EnableMeasurementEvents(instrument, FamilyOf(instrument));
            }
        };
        Listen<byte>(static value => value);
        Listen<short>(static value => value);
        Listen<int>(static value => value);
        Listen<long>(static value => value);
        Listen<float>(static value => value);
        Listen<double>(static value => value);
        Listen<decimal>(static value => (double)value);
        listener.Start();
    }

    /// <summary>Returns the sum of a counter over all labels, or 0 if it has no data. The name excludes the suffix.</summary>
    public double SumOf(string name)
    {
        lock (families)
        {
            return families.TryGetValue(name, out MetricFamily? family) ? family.Sum : 0;
        }
    }

    /// <summary>Creates metrics that have no instrument.</summary>
    public MetricFactory Values { get; }

    /// <summary>Decides whether the labels of a series name a deleted resource. Each scrape removes such series.</summary>
    public Predicate<KeyValuePair<string, object?>[]> IsDeleted { get; set; } = static _ => false;

    /// <summary>Registers a callback that runs before every scrape.</summary>
    public void BeforeEach(Action read) => registry.AddBeforeCollectCallback(read);

    /// <summary>
    /// Reads the observed instruments now and writes everything in the text format of Prometheus (0.0.4) or OpenMetrics (1.0.0).
    /// </summary>
    public Task WriteAsync(Stream to, bool isOpenMetrics, CancellationToken cancellationToken) =>
        registry.CollectAndExportAsTextAsync(
            to,
            isOpenMetrics ? ExpositionFormat.OpenMetricsText : ExpositionFormat.PrometheusText,
            cancellationToken
        );

    public void Dispose() => listener.Dispose();

    private void Observe()
    {
        lock (observing)
        {
            round++;
            listener.RecordObservableInstruments();
            lock (families)
            {
                foreach (MetricFamily family in families.Values)
                {
                    family.EndScrape(round, IsDeleted);
                }
            }
        }
    }

    /// <summary>
    /// Returns an instrument's family. Instruments with the same name share the first one's family, description and type.
    /// </summary>
    private MetricFamily FamilyOf(Instrument instrument)
    {
        MetricFamily family = new(instrument, Values);
        lock (families)
        {
            return families.TryGetValue(family.Name, out MetricFamily? known) ? known : families[family.Name] = family;
        }
    }

    private void Listen<T>(Func<T, double> toDouble)
        where T : struct =>
        listener.SetMeasurementEventCallback<T>(
            (_, measurement, tags, state) => ((MetricFamily)state!).Measure(toDouble(measurement), tags, round)
        );
}
