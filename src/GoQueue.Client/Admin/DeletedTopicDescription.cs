using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>A deleted topic that can be restored.</summary>
/// <param name="Name">The name of the deleted topic. Another topic may now use this name.</param>
/// <param name="Id">The topic id, 32 hexadecimal digits. It distinguishes deleted topics with the same name.</param>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="Deleted">When the topic was deleted.</param>
/// <param name="KeptUntil">
/// When the topic is permanently removed. It is removed earlier if a node with one of its replicas runs out of disk space.
/// </param>
/// <param name="Configuration">The topic's settings, with every property set.</param>
public sealed record DeletedTopicDescription(
    string Name,
    string Id,
    int Partitions,
    DateTimeOffset Deleted,
    DateTimeOffset KeptUntil,
    TopicConfiguration Configuration
)
{
    internal static DeletedTopicDescription FromWire(DeletedTopic topic) =>
        new(
            topic.Name,
            topic.Id,
            topic.Partitions,
            DateTimeOffset.FromUnixTimeMilliseconds(topic.DeletedMs),
            DateTimeOffset.FromUnixTimeMilliseconds(topic.KeptUntilMs),
            TopicMapping.FromWire(topic.Settings)
        );
}
