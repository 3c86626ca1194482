using GoQueue.Broker.Policies;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>Consecutive messages leased to one consumer, all with the same attempt counts.</summary>
internal sealed class Lease(long delivery, Offset first, int count, in DeliveryAttempts attempts, string consumer)
{
    public long Delivery { get; } = delivery;

    public Offset First { get; set; } = first;

    public int Count { get; set; } = count;

    public Offset End => First + Count;

    public DeliveryAttempts History { get; set; } = attempts;

    public string Consumer { get; } = consumer;

    /// <summary>The monotonic time at which the messages become available for redelivery.</summary>
    public TimeSpan ExpiresAt { get; set; }

    /// <summary>The monotonic time of the delivery; null until the poll responds, and for a restored lease.</summary>
    public TimeSpan? StartedAt { get; set; }

    /// <summary>What the consumer last reported with an extension.</summary>
    public string? Progress { get; set; }
}
