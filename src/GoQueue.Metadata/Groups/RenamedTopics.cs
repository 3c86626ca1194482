using GoQueue.Core;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Groups;

/// <summary>Maps the groups that are named after their topic, so that a copy under a new name has the same pending messages.</summary>
public static class RenamedTopics
{
    /// <summary>Returns the name of a group in the copy of a topic. Errors: InvalidArgument if a queue would change its type.</summary>
    public static Result<string> GroupOf(GroupImage group, string topic, string copy)
    {
        if (group.Settings?.Queue is null || group.Name != QueueSettings.GroupOf(topic))
        {
            bool recordsRedrives = group.Name == topic && group.Type == GroupType.Shared && DeadLetterTopic.IsDeadLetterTopic(topic);
            return recordsRedrives && DeadLetterTopic.IsDeadLetterTopic(copy) ? copy : group.Name;
        }

        return QueueSettings.IsFifo(copy) == QueueSettings.IsFifo(topic)
            ? QueueSettings.GroupOf(copy)
            : new Error(ErrorCode.InvalidArgument, $"{topic} is an SQS queue; its new name must end with .fifo only if the old one does");
    }

    /// <summary>
    /// Returns the group that receives a redriven message. The group of a queue reads only its own topic, so a message for another queue
    /// dates from an earlier name of this topic.
    /// </summary>
    /// <param name="stored">The group that the message names. Like the result, it has no tenant prefix.</param>
    public static string RecipientOf(MetadataImage image, TopicId id, string stored)
    {
        if (
            QueueSettings.TopicOf(stored) is null
            || !image.TryGetTopic(id, out TopicImage? topic)
            || QueueSettings.FindGroup(image, topic.Name) is not { } queue
        )
        {
            return stored;
        }

        string prefix = TenantName.PrefixOf(TenantName.Of(topic.Name) ?? TenantName.Default);
        bool isOrdinary = image.TryGetGroup(prefix + stored, out GroupImage? named) && named.Settings?.Queue is null;
        return isOrdinary ? stored : TenantName.Unqualified(queue.Name);
    }
}
