using System.Diagnostics.Metrics;
using GoQueue.Core;
using GoQueue.Core.Peers;

namespace GoQueue.Server.Peers;

/// <summary>Peer traffic metrics, counted by the requesting side and labelled by channel.</summary>
internal sealed class PeerMetrics : IDisposable
{
    private readonly Meter meter;
    private readonly Counter<long> requestBytes;
    private readonly Counter<long> replyBytes;
    private readonly Counter<long> failures;
    private readonly Histogram<double> roundTrip;

    public PeerMetrics(IMeterFactory meters)
    {
        meter = meters.Create("GoQueue.Peers");
        requestBytes = meter.CreateCounter<long>(
            "goqueue.peer.request.bytes",
            "By",
            "Bytes of messages and requests that this node sent to other nodes, by channel."
        );
        replyBytes = meter.CreateCounter<long>(
            "goqueue.peer.reply.bytes",
            "By",
            "Bytes of responses from other nodes, including replicated data, by channel."
        );
        failures = meter.CreateCounter<long>(
            "goqueue.peer.call.failures",
            null,
            "Requests to other nodes without a response (no link, overload, disconnect or timeout), by channel."
        );
        roundTrip = meter.CreateHistogram(
            "goqueue.peer.round.trip",
            "s",
            "Round-trip time of heartbeats on the control channel.",
            advice: new InstrumentAdvice<double>
            {
                HistogramBucketBoundaries = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1],
            }
        );
    }

    /// <summary>A gauge over the links, read when the metrics are scraped.</summary>
    public void ObserveLinks(Func<int> linked) =>
        meter.CreateObservableGauge("goqueue.peer.links", linked, null, "Number of other nodes that this node is connected to.");

    public void Sent(PeerChannel channel, int bytes) => requestBytes.Add(bytes, Label(channel));

    public void Completed(PeerChannel channel, in Result<SharedBuffer> response, TimeSpan took)
    {
        if (response.IsOk)
        {
            replyBytes.Add(response.Value.Length, Label(channel));
        }
        else if (response.Error.Code is ErrorCode.Unreachable or ErrorCode.Overloaded or ErrorCode.OutcomeUnknown or ErrorCode.Timeout)
        {
            failures.Add(1, Label(channel));
        }

        if (channel == PeerChannel.Control && response.IsOk)
        {
            roundTrip.Record(took.TotalSeconds);
        }
    }

    public void Dispose() => meter.Dispose();

    private static KeyValuePair<string, object?> Label(PeerChannel channel) =>
        new(
            "channel",
            channel switch
            {
                PeerChannel.Control => "control",
                PeerChannel.Request => "request",
                _ => "bulk",
            }
        );
}
