using System.Diagnostics.Metrics;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery;

/// <summary>Instruments of consumer groups at the leaders of this node. Called per poll or settlement, never per message.</summary>
internal sealed class DeliveryMetrics : IDisposable
{
    private static readonly KeyValuePair<string, object?>[] LaneTags = [.. Enum.GetValues<PriorityLane>().Select(static lane => new KeyValuePair<string, object?>("priority", lane.ToString().ToLowerInvariant()))];

    private readonly Meter meter;
    private readonly Counter<long> delivered;
    private readonly Counter<long> redelivered;
    private readonly Counter<long> byPriority;
    private readonly Counter<long> acknowledged;
    private readonly Counter<long> failed;
    private readonly Counter<long> expired;
    private readonly Counter<long> deadLetters;
    private readonly Counter<long> lettersRefused;
    private readonly Counter<long> redriven;

    public DeliveryMetrics(IMeterFactory meters)
    {
        meter = meters.Create("GoQueue.Groups");
        delivered = meter.CreateCounter<long>("goqueue.groups.delivered.messages", null, "Messages leased to consumers of groups.");
        redelivered = meter.CreateCounter<long>("goqueue.groups.redelivered.messages", null, "Those of them that were delivered before.");
        byPriority = meter.CreateCounter<long>("goqueue.priority.delivered.messages", null, "Messages leased to consumers of groups, by priority.");
        acknowledged = meter.CreateCounter<long>("goqueue.groups.acknowledged.messages", null, "Messages acknowledged one by one; commits by offset are not counted.");
        failed = meter.CreateCounter<long>("goqueue.groups.failed.messages", null, "Deliveries that ended without success: returned, rejected, or not settled in time.");
        expired = meter.CreateCounter<long>("goqueue.groups.expired.messages", null, "Deliveries that were not settled in time.");
        deadLetters = meter.CreateCounter<long>("goqueue.groups.dead.letters", null, "Messages copied to dead-letter topics.");
        lettersRefused = meter.CreateCounter<long>("goqueue.groups.refused.dead.letters", null, "Messages that a dead-letter topic did not take; they stay where they are and are tried again.");
        redriven = meter.CreateCounter<long>("goqueue.groups.redriven.messages", null, "Dead letters sent again by redrives of the cluster.");
        BrokerMetrics.ShowFromZero(delivered, redelivered, acknowledged, failed, expired, deadLetters, lettersRefused, redriven);
        meter.CreateObservableGauge(
            "goqueue.groups.lag.messages", () => Lag, null, "Consumer lag of a group in a topic. Sum it over all nodes.");
    }

    /// <summary>Leased now, by lane.</summary>
    public void ObserveInFlight(Func<PriorityLane, long> inFlightIn) => meter.CreateObservableGauge(
        "goqueue.priority.in.flight", () => LaneTags.Select((tag, lane) => new Measurement<long>(inFlightIn((PriorityLane)lane), tag)), null, "Messages that consumers of groups have leased from partitions led here, by priority.");

    /// <summary>As last counted.</summary>
    public IReadOnlyList<Measurement<long>> Lag { get; set; } = [];

    /// <param name="byLane">The messages by lane number.</param>
    public void Delivered(int messages, int again, ReadOnlySpan<int> byLane)
    {
        delivered.Add(messages);
        for (int lane = 0; lane < byLane.Length; lane++)
        {
            if (byLane[lane] > 0)
            {
                byPriority.Add(byLane[lane], LaneTags[lane]);
            }
        }

        if (again > 0)
        {
            redelivered.Add(again);
        }
    }

    public void Acknowledged(int messages) => acknowledged.Add(messages);

    public void Failed(int messages) => failed.Add(messages);

    public void Expired(int messages)
    {
        expired.Add(messages);
        failed.Add(messages);
    }

    public void DeadLetters(int messages) => deadLetters.Add(messages);

    public void LettersRefused(int messages) => lettersRefused.Add(messages);

    public void Redriven(int messages) => redriven.Add(messages);

    public void Dispose() => meter.Dispose();
}
