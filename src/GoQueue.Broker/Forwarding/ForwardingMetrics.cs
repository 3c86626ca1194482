using System.Diagnostics.Metrics;
using GoQueue.Core;

namespace GoQueue.Broker.Forwarding;

/// <summary>Metrics for requests forwarded to and from other nodes. Updated per request, never per message.</summary>
internal sealed class ForwardingMetrics : IDisposable
{
    private readonly Meter meter;
    private readonly Counter<long> forwarded;
    private readonly Counter<long> bytes;
    private readonly Counter<long> retried;
    private readonly Counter<long> handled;
    private readonly Histogram<double> duration;
    private readonly UpDownCounter<long> active;

    public ForwardingMetrics(IMeterFactory meters)
    {
        meter = meters.Create("GoQueue.Forwarding");
        forwarded = meter.CreateCounter<long>(
            "goqueue.forwarding.requests",
            null,
            "Requests forwarded to a partition's leader, by kind and outcome."
        );
        bytes = meter.CreateCounter<long>(
            "goqueue.forwarding.bytes",
            "By",
            "Bytes of batches forwarded to leaders or fetched from leaders for clients."
        );
        retried = meter.CreateCounter<long>(
            "goqueue.forwarding.retries",
            null,
            "Forwarded requests that were not handled and were retried on another node."
        );
        handled = meter.CreateCounter<long>(
            "goqueue.forwarding.handled",
            null,
            "Forwarded requests that this node handled for other nodes, by kind and outcome."
        );
        active = meter.CreateUpDownCounter<long>("goqueue.forwarding.requests.active", null, "Forwarded requests in flight.");
        duration = meter.CreateHistogram(
            "goqueue.forwarding.request.duration",
            "s",
            "Duration of forwarded requests, including long polls.",
            advice: new InstrumentAdvice<double>
            {
                HistogramBucketBoundaries = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30],
            }
        );
    }

    public void Began() => active.Add(1);

    public void Ended(ForwardedCall call, ErrorCode outcome, TimeSpan took)
    {
        active.Add(-1);
        forwarded.Add(1, Kind(call), Outcome(outcome));
        duration.Record(took.TotalSeconds, Kind(call));
    }

    public void Carried(long count) => bytes.Add(count);

    public void Retried() => retried.Add(1);

    public void Handled(ForwardedCall call, ErrorCode outcome) => handled.Add(1, Kind(call), Outcome(outcome));

    public void Dispose() => meter.Dispose();

    private static KeyValuePair<string, object?> Outcome(ErrorCode outcome) =>
        new("outcome", outcome == ErrorCode.None ? "OK" : ErrorCodes.Name(outcome));

    private static KeyValuePair<string, object?> Kind(ForwardedCall call) =>
        new(
            "kind",
            call switch
            {
                ForwardedCall.Publish => "publish",
                ForwardedCall.Fetch => "fetch",
                ForwardedCall.Operation => "operation",
                _ => "offsets",
            }
        );
}
