using System.Diagnostics.Metrics;
using GoQueue.Broker.Operations;

namespace GoQueue.Broker.Monitoring;

/// <summary>The I/O totals that this node reports to its peers, and the gauges of group activity.</summary>
internal sealed class MonitoringMetrics
{
    private long bytesIn;
    private long bytesOut;
    private Measurement<int>[] states = [];
    private Measurement<int>[] stalled = [];
    private Measurement<int>[] consumers = [];

    public MonitoringMetrics(Meter meter)
    {
        SetGroups([]);
        meter.CreateObservableGauge<int>(
            "goqueue.groups.activity",
            () => states,
            null,
            "Consumer groups in the cluster, by activity state."
        );
        meter.CreateObservableGauge<int>(
            "goqueue.groups.stalled",
            () => stalled,
            null,
            "1 for each stalled consumer group in the cluster."
        );
        meter.CreateObservableGauge<int>(
            "goqueue.groups.consumers",
            () => consumers,
            null,
            "Active consumers of each group that is not idle."
        );
    }

    public LatencyHistogram PublishLatency { get; } = new();

    public LatencyHistogram FlushLatency { get; } = new();

    public void Appended(long bytes) => Interlocked.Add(ref bytesIn, bytes);

    public void Fetched(long bytes) => Interlocked.Add(ref bytesOut, bytes);

    public IoTotals Totals() =>
        new(Volatile.Read(ref bytesIn), Volatile.Read(ref bytesOut), PublishLatency.ToArray(), FlushLatency.ToArray());

    public void SetGroups(IReadOnlyList<GroupStatistics> groups)
    {
        ILookup<ActivityState, GroupStatistics> byState = groups.ToLookup(static group => group.Activity);
        states =
        [
            .. Enum.GetValues<ActivityState>()
                .Select(state => Measure(byState[state].Count(), "state", state.ToString().ToLowerInvariant())),
        ];
        stalled = [.. byState[ActivityState.Stalled].Select(static one => Measure(1, "group", one.Group.Name))];
        consumers =
        [
            .. byState[ActivityState.Active]
                .Concat(byState[ActivityState.Stalled])
                .Select(static one => Measure(one.ActiveConsumers, "group", one.Group.Name)),
        ];
    }

    private static Measurement<int> Measure(int value, string label, string text) =>
        new(value, new KeyValuePair<string, object?>(label, text));
}
