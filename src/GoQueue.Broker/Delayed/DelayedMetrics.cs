using System.Diagnostics.Metrics;
using GoQueue.Core;

namespace GoQueue.Broker.Delayed;

/// <summary>Delayed-message metrics for the partitions that this node leads.</summary>
internal sealed class DelayedMetrics : IDisposable
{
    private readonly Meter meter;
    private readonly Counter<long> scheduled;
    private readonly Counter<long> delivered;
    private readonly Counter<long> cancelled;
    private readonly Counter<long> skipped;
    private readonly Histogram<double> lateness;

    public DelayedMetrics(IMeterFactory meters)
    {
        meter = meters.Create("GoQueue.Delayed");
        scheduled = meter.CreateCounter<long>("goqueue.delayed.scheduled.messages", null, "Messages published with a delay.");
        delivered = meter.CreateCounter<long>("goqueue.delayed.delivered.messages", null, "Delayed messages that were delivered.");
        cancelled = meter.CreateCounter<long>(
            "goqueue.delayed.cancelled.messages",
            null,
            "Delayed messages cancelled before their delivery time."
        );
        skipped = meter.CreateCounter<long>("goqueue.schedule.skipped.runs", null, "Runs that a unique schedule has skipped.");
        BrokerMetrics.InitializeToZero(scheduled, delivered, cancelled);
        lateness = meter.CreateHistogram(
            "goqueue.delayed.lateness",
            "s",
            "Time from a delayed message's due time until it was appended for consumers.",
            advice: new InstrumentAdvice<double>
            {
                HistogramBucketBoundaries = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 600, 3600],
            }
        );
    }

    public void Scheduled(int messages) => scheduled.Add(messages);

    public void Cancelled() => cancelled.Add(1);

    public void Skipped(string topic, string schedule, int runs) => skipped.Add(runs, new("topic", topic), new("schedule", schedule));

    /// <summary>Counts deliveries and records lateness per message, so that the histogram shows a draining burst.</summary>
    public void Delivered(IReadOnlyList<UnixMillis> dueAt, UnixMillis now)
    {
        delivered.Add(dueAt.Count);
        foreach (UnixMillis due in dueAt)
        {
            lateness.Record(Math.Max(0, now.Value - due.Value) / 1000d);
        }
    }

    public void Dispose() => meter.Dispose();
}
