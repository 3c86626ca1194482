using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Monitoring;

/// <summary>Recognizes dead-letter topics and the groups that hold their backlog.</summary>
internal static class GroupRoles
{
    public static bool HasDeadLetters(this MetadataImage image, string topic) =>
        DeadLetterTopic.IsDeadLetterTopic(topic)
        || image.GroupsDeadLetteringTo(topic).Any(group => QueueSettings.TopicOf(group.Name) != topic);

    /// <summary>Returns whether the group's backlog consists of dead letters, which wait for an operator instead of a worker.</summary>
    public static bool IsDeadLetterQueue(this MetadataImage image, GroupImage group, string topic) =>
        group.Type == GroupType.Shared && image.HasDeadLetters(topic) && RedriveGroups.IdFor(image, topic) == group.Id;
}
