using GoQueue.Broker.Policies;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Leasing;

/// <summary>Consecutive messages with the same attempt counts.</summary>
internal readonly record struct MessageRun(Offset First, int Count, DeliveryAttempts History)
{
    public Offset End => First + Count;

    public OffsetRange Range => new(First, End);
}
