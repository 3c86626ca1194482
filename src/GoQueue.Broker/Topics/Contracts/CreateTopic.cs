using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Topics;

/// <param name="Partitions">Null: the default, 3.</param>
public sealed record CreateTopic(string Name, int? Partitions, TopicSettingsPatch Settings)
{
    /// <summary>The creator, whose quotas the topic counts toward in addition to the tenant's.</summary>
    public Creator Creator { get; init; } = Creator.None;

    /// <summary>True if the broker needs the topic to dead-letter a message. Quotas do not block such a request.</summary>
    internal bool IsForDeadLettering { get; init; }
}
