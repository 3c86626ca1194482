using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Topics;

/// <param name="Partitions">Null: the default, 3.</param>
public sealed record CreateTopic(string Name, int? Partitions, TopicSettingsPatch Settings)
{
    /// <summary>Whose quotas it will count for, beside that of its tenant.</summary>
    public Creator Creator { get; init; } = Creator.None;
}
