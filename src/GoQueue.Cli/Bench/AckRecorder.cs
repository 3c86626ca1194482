using System.Diagnostics;
using GoQueue.Cli.Produce;
using GoQueue.Client;

namespace GoQueue.Cli.Bench;

/// <summary>
/// Records the count, latency and last arrival time of one producer's acknowledgements. Called from the producer's receive loop.
/// </summary>
internal sealed class AckRecorder
{
    private static readonly double NanosPerTick = 1e9 / Stopwatch.Frequency;

    private readonly Lock gate = new();

    /// <summary>Latencies of measured messages, from the instant they were due.</summary>
    public LatencyHistogram Latency { get; } = new();

    /// <summary>Counts all messages, measured or not, including failures.</summary>
    public DeliveryTally Tally { get; } = new();

    /// <summary>Stopwatch ticks of the last measured acknowledgement.</summary>
    public long LastTicks { get; private set; }

    /// <summary>How many replicas held the last batch, and whether it was on their disks.</summary>
    public (int Replicas, bool Flushed) Durability { get; private set; }

    public long Batches { get; private set; }

    public void OnDelivery(in BatchDelivery delivery)
    {
        Tally.OnDelivery(delivery);
        if (delivery.Error is not null)
        {
            return;
        }

        long now = Stopwatch.GetTimestamp();
        lock (gate)
        {
            bool any = false;
            foreach (long due in delivery.Tags)
            {
                if (due != LoadSender.Unmeasured)
                {
                    Latency.Record((long)((now - due) * NanosPerTick));
                    any = true;
                }
            }

            LastTicks = any ? now : LastTicks;
            Batches += any ? 1 : 0;
            Durability = (delivery.Replicas, delivery.Flushed);
        }
    }
}
