using System.Diagnostics.Metrics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Transactions;

/// <summary>Metrics for transactions ended through this node.</summary>
internal sealed class TransactionMetrics : IDisposable
{
    private readonly Meter meter;
    private readonly Counter<long> ended;
    private readonly Histogram<double> decision;

    public TransactionMetrics(IMeterFactory meters)
    {
        meter = meters.Create("GoQueue.Transactions");
        ended = meter.CreateCounter<long>(
            "goqueue.transactions.ended",
            null,
            "Transactions ended through this node, by outcome: committed, aborted, timed out, fenced by a newer producer, or cancelled "
                + "by an operator."
        );
        decision = meter.CreateHistogram(
            "goqueue.transactions.decision.duration",
            "s",
            "Time from a commit or abort request until the decision was durable.",
            advice: new InstrumentAdvice<double>
            {
                HistogramBucketBoundaries = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
            }
        );
    }

    public void Ended(TransactionEnd how, TimeSpan took)
    {
        ended.Add(
            1,
            new KeyValuePair<string, object?>(
                "how",
                how switch
                {
                    TransactionEnd.Committed => "committed",
                    TransactionEnd.Aborted => "aborted",
                    TransactionEnd.TimedOut => "timed_out",
                    TransactionEnd.Replaced => "replaced",
                    _ => "cancelled",
                }
            )
        );
        decision.Record(took.TotalSeconds);
    }

    public void Dispose() => meter.Dispose();
}
