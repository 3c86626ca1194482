using System.Diagnostics.Metrics;
using GoQueue.Broker.Delivery.DeadLettering;
using GoQueue.Broker.Groups;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delivery;

/// <summary>Consumer group metrics for the partitions that this node leads. Updated per poll or settlement, never per message.</summary>
internal sealed class DeliveryMetrics : IDisposable
{
    private static readonly KeyValuePair<string, object?>[] LaneTags =
    [
        .. Enum.GetValues<PriorityLane>()
            .Select(static lane => new KeyValuePair<string, object?>("priority", lane.ToString().ToLowerInvariant())),
    ];

    private readonly Meter meter;
    private readonly Counter<long> delivered;
    private readonly Counter<long> redelivered;
    private readonly Counter<long> byPriority;
    private readonly Counter<long> acknowledged;
    private readonly Counter<long> failed;
    private readonly Counter<long> expired;
    private readonly Counter<long> deadLetters;
    private readonly Counter<long> deadLettersRejected;
    private readonly Counter<long> redriven;
    private readonly Counter<long> lost;
    private readonly Counter<long> filtered;
    private readonly Counter<long> throttled;
    private readonly Counter<long> snoozed;
    private readonly Counter<long> actions;

    public DeliveryMetrics(IMeterFactory meters)
    {
        meter = meters.Create("GoQueue.Groups");
        delivered = meter.CreateCounter<long>("goqueue.groups.delivered.messages", null, "Messages leased to consumers of groups.");
        redelivered = meter.CreateCounter<long>(
            "goqueue.groups.redelivered.messages",
            null,
            "Redeliveries among the messages leased to consumers."
        );
        byPriority = meter.CreateCounter<long>(
            "goqueue.priority.delivered.messages",
            null,
            "Messages leased to consumers of groups, by priority."
        );
        acknowledged = meter.CreateCounter<long>(
            "goqueue.groups.acknowledged.messages",
            null,
            "Individually acknowledged messages. Offset commits are not counted."
        );
        failed = meter.CreateCounter<long>(
            "goqueue.groups.failed.messages",
            null,
            "Failed deliveries: the message was nacked or rejected, or its lease expired."
        );
        expired = meter.CreateCounter<long>("goqueue.groups.expired.messages", null, "Deliveries whose lease expired.");
        deadLetters = meter.CreateCounter<long>("goqueue.groups.dead.letters", null, "Messages copied to dead-letter topics.");
        deadLettersRejected = meter.CreateCounter<long>(
            "goqueue.groups.refused.dead.letters",
            null,
            "Messages that a dead-letter topic rejected. The broker keeps these messages and retries."
        );
        redriven = meter.CreateCounter<long>(
            "goqueue.groups.redriven.messages",
            null,
            "Dead-lettered messages that this node has redriven."
        );
        lost = meter.CreateCounter<long>(
            "goqueue.groups.lost.messages",
            null,
            "Messages that retention deleted before a group had processed them."
        );
        filtered = meter.CreateCounter<long>("goqueue.groups.filtered.messages", null, "Messages that a group with a filter has skipped.");
        throttled = meter.CreateCounter<long>("goqueue.groups.throttled.polls", null, "Polls of a partition that a limit held back.");
        snoozed = meter.CreateCounter<long>(
            "goqueue.groups.snoozed.messages",
            null,
            "Messages that a consumer has postponed without using an attempt."
        );
        actions = meter.CreateCounter<long>(
            "goqueue.groups.job.actions",
            null,
            "Jobs that were retried, dead-lettered or cancelled on request, by action."
        );

        BrokerMetrics.InitializeToZero(
            snoozed,
            delivered,
            redelivered,
            acknowledged,
            failed,
            expired,
            deadLetters,
            deadLettersRejected,
            redriven
        );
    }

    /// <summary>Registers the gauge of leased messages by priority.</summary>
    public void ObserveInFlight(Func<PriorityLane, long> inFlightIn) =>
        meter.CreateObservableGauge(
            "goqueue.priority.in.flight",
            () => LaneTags.Select((tag, lane) => new Measurement<long>(inFlightIn((PriorityLane)lane), tag)),
            null,
            "Messages currently leased from the partitions that this node leads, by priority."
        );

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

    public void Snoozed(int messages) => snoozed.Add(messages);

    public void JobsReplaced(int jobs) => actions.Add(jobs, new KeyValuePair<string, object?>("action", "replace"));

    public void JobsChanged(JobAction action, int jobs) =>
        actions.Add(
            jobs,
            new KeyValuePair<string, object?>(
                "action",
                action switch
                {
                    JobAction.Retry => "retry",
                    JobAction.DeadLetter => "dead-letter",
                    _ => "cancel",
                }
            )
        );

    public void Expired(int messages)
    {
        expired.Add(messages);
        failed.Add(messages);
    }

    public void DeadLetters(int messages) => deadLetters.Add(messages);

    public void DeadLettersRejected(int messages) => deadLettersRejected.Add(messages);

    public void Redriven(int messages) => redriven.Add(messages);

    public void Lost(string group, string topic, long messages) =>
        lost.Add(messages, new KeyValuePair<string, object?>("group", group), new KeyValuePair<string, object?>("topic", topic));

    public void Filtered(string group, long messages) => filtered.Add(messages, new KeyValuePair<string, object?>("group", group));

    public void Throttled(string group, DeliveryLimit limit) =>
        throttled.Add(1, new KeyValuePair<string, object?>("group", group), new KeyValuePair<string, object?>("limit", limit.ToName()));

    public void Dispose() => meter.Dispose();
}
