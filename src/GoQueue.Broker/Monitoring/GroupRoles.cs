using GoQueue.Broker.Delivery.Polling;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Monitoring;

/// <summary>The subscribers and the dead-letter topics of one metadata image. Immutable.</summary>
internal sealed class GroupRoles(MetadataImage image)
{
    private readonly HashSet<string?> targets =
    [
        .. image
            .Groups.Where(static group => group.Settings?.DeadLetterTopic != QueueSettings.TopicOf(group.Name))
            .Select(static group => group.Settings?.DeadLetterTopic),
    ];

    public MetadataImage Image => image;

    public ILookup<TopicId, GroupId> Subscribers { get; } =
        image
            .Groups.SelectMany(
                group => GroupSubscriptions.TopicsOf(image, group),
                static (group, topic) => (Group: group.Id, Topic: topic.Id)
            )
            .ToLookup(static one => one.Topic, static one => one.Group);

    public bool HasDeadLetters(string topic) => DeadLetterTopic.IsDeadLetterTopic(topic) || targets.Contains(topic);

    /// <summary>Returns whether the group's backlog consists of dead letters, which wait for an operator instead of a worker.</summary>
    public bool IsDeadLetterQueue(GroupImage group, string topic) =>
        group.Type == GroupType.Shared && HasDeadLetters(topic) && RedriveGroups.IdFor(image, topic) == group.Id;
}
