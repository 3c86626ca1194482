using GoQueue.Broker.Groups;
using GoQueue.Core;

namespace GoQueue.Broker.Delivery.Activity;

/// <summary>
/// Records the settlements of one group in one partition. It repeats its lookups only when the request or the consumer changes, so a
/// receipt costs two atomic additions.
/// </summary>
internal sealed class DeliveryActivity(ActivityRegistry registry, GroupId group, TopicId topic)
{
    private (string Name, TimeSpan Time) cachedFor;
    private ConsumerActivity? consumer;
    private SettlementCounters? counters;

    /// <summary>The caller holds the delivery's lock.</summary>
    /// <param name="now">The monotonic time of the request.</param>
    public void Settled(string name, Settlement settlement, int messages, TimeSpan now)
    {
        if (counters is null || cachedFor != (name, now))
        {
            cachedFor = (name, now);
            counters = registry.CountersOf(group, topic);
            consumer = registry.ConsumerOf(group, name);
            consumer?.Touch(now);
        }

        counters.Settled(settlement, messages);
        consumer?.Counters.Settled(settlement, messages);
    }

    public void Delivered(int messages) => registry.CountersOf(group, topic).Delivered(messages);

    public void LeaseExpired(string name, int messages)
    {
        registry.CountersOf(group, topic).Expired(messages);
        registry.ConsumerOf(group, name)?.Counters.Expired(messages);
    }

    public void DeadLettered(int messages) => registry.CountersOf(group, topic).DeadLettered(messages);
}
