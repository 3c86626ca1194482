using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Groups;

/// <summary>The internal groups that record which dead letters were redriven or discarded. Each has the name of its topic.</summary>
public static class RedriveGroups
{
    /// <summary>Returns whether the name belongs to the internal group of an existing dead-letter topic.</summary>
    public static bool Includes(MetadataImage image, string group) =>
        DeadLetterTopic.IsDeadLetterTopic(group) && image.TryGetTopic(group, out _);

    /// <summary>Returns whether the name belongs to the internal group of a deleted dead-letter topic that can be restored.</summary>
    public static bool AwaitsRestore(MetadataImage image, string group) =>
        DeadLetterTopic.IsDeadLetterTopic(group) && image.DeletedTopics.Named(group).Any();

    /// <summary>Returns the group whose settlements show which dead letters of a topic are no longer pending; default if it has none.</summary>
    public static GroupId IdFor(MetadataImage image, string topic) =>
        DeadLetterTopic.IsDeadLetterTopic(topic) && image.TryGetGroup(topic, out GroupImage? own)
            ? own.Id
            : QueueSettings.FindGroup(image, topic)?.Id ?? default;

    /// <summary>Returns whether lists omit the group. A group that an application has declared or joined is listed.</summary>
    public static bool IsHidden(MetadataImage image, string group) =>
        (Includes(image, group) || AwaitsRestore(image, group))
        && image.TryGetGroup(group, out GroupImage? found)
        && found is { Settings: null, Members.Count: 0 };

    /// <summary>Returns null if the group may be paused, otherwise InvalidArgument.</summary>
    public static Error? CheckPause(MetadataImage image, string group) =>
        IsReserved(image, group) ? Rejection(group, "be paused; pause the redrive instead") : null;

    /// <summary>
    /// Returns InvalidArgument if the subscription would consume a dead-letter topic as its internal group, otherwise null. An exclusive
    /// group that already has the name belongs to an application, because no redrive can use it.
    /// </summary>
    public static Error? CheckConsumer(MetadataImage image, string group, IReadOnlyList<string> topics) =>
        DeadLetterTopic.IsDeadLetterTopic(group)
        && TopicPattern.Selects(topics, group)
        && IsReserved(image, group)
        && !(image.TryGetGroup(group, out GroupImage? found) && found.Type == GroupType.Exclusive)
            ? Rejection(group, "have consumers; use another group name")
            : null;

    /// <summary>
    /// Like <see cref="CheckConsumer(MetadataImage, string, IReadOnlyList{string})"/>, for a request that names partitions.
    /// </summary>
    public static Error? CheckConsumer(MetadataImage image, string group, IEnumerable<TopicPartition> partitions) =>
        DeadLetterTopic.IsDeadLetterTopic(group)
        && image.TryGetTopic(group, out TopicImage? topic)
        && partitions.Any(partition => partition.Topic == topic.Id)
            ? CheckConsumer(image, group, [group])
            : null;

    /// <summary>
    /// Returns InvalidArgument if new settings would hide dead letters from redrives or hold them back, otherwise null. Settings that are
    /// already stored can be kept or removed.
    /// </summary>
    public static Error? CheckSettings(MetadataImage image, GroupImage group, GroupSettings settings)
    {
        if (group.Version == 0 && (group.Type == GroupType.Exclusive || group.Order == GroupOrder.Key) && IsReserved(image, group.Name))
        {
            return Rejection(group.Name, "be exclusive or ordered; use another group name");
        }

        GroupSettings before = group.Settings ?? GroupSettings.Empty;
        bool restricts =
            (settings.Filter is not null && settings.Filter != before.Filter)
            || (settings.HasGroupLimits() && !before.HasGroupLimits())
            || (settings.HasKeyLimits() && !before.HasKeyLimits());
        return restricts && IsReserved(image, group.Name) ? Rejection(group.Name, "have a filter or limits; use another group name") : null;
    }

    /// <summary>Returns null if the group may be deleted, otherwise PreconditionFailed.</summary>
    public static Error? CheckDeletion(MetadataImage image, string group) =>
        Includes(image, group) && image.TryGetGroup(group, out _)
            ? new Error(
                ErrorCode.PreconditionFailed,
                $"group {group} records which dead letters were redriven or discarded; delete the dead-letter topic first, or reset the "
                    + "offsets of the group to make those messages pending again"
            )
            : null;

    /// <summary>The dead-letter topic of an existing topic can be created at any time.</summary>
    private static bool IsReserved(MetadataImage image, string group) =>
        Includes(image, group)
        || AwaitsRestore(image, group)
        || (DeadLetterTopic.SourceOf(group) is { } source && image.TryGetTopic(source, out _));

    private static Error Rejection(string group, string action) =>
        new(ErrorCode.InvalidArgument, $"group {group} records which dead letters were redriven or discarded, so it cannot {action}");
}
