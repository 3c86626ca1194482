using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Policies;

/// <summary>Recognizes job queues, and the groups that would run their jobs without ending them there.</summary>
internal static class JobQueues
{
    public static bool HasSettings(TopicSettings topic) => topic is { KeepUnsettled: true, JobHistoryMillis: > 0 };

    /// <summary>Returns an error if the group of one job queue reads another job queue.</summary>
    public static Error? CheckReader(MetadataImage image, GroupImage group, IEnumerable<TopicImage> topics) =>
        Exists(image, group.Name) && FindForeign(image, group, topics) is { } queue
            ? new Error(
                ErrorCode.InvalidArgument,
                $"group {group.Name} belongs to the job queue {group.Name}, so the jobs that it runs for the queue {queue} would stay waiting: "
                    + "give the worker several queues, or use one worker for each queue"
            )
            : null;

    /// <summary>Returns a warning if a group reads a job queue that it does not declare, or null.</summary>
    public static string? WarningFor(MetadataImage image, GroupImage group, IEnumerable<TopicImage> topics) =>
        FindForeign(image, group, topics.Where(topic => HasSettings(topic.Settings) && !group.Declares(topic.Name))) is { } name
        && TenantName.Unqualified(name) is var queue
            ? $"group {TenantName.Unqualified(group.Name)} reads the job queue {queue}, but does not end its jobs: they stay waiting and keep "
                + $"their unique ids. Use the group {queue} to run them, or declare this group with the topic and the setting observer"
            : null;

    private static string? FindForeign(MetadataImage image, GroupImage group, IEnumerable<TopicImage> topics) =>
        group.Settings is { IsObserver: true }
            ? null
            : topics.FirstOrDefault(topic => topic.Name != group.Name && Exists(image, topic.Name))?.Name;

    private static bool Exists(MetadataImage image, string name) =>
        image.TryGetTopic(name, out TopicImage? topic)
        && HasSettings(topic.Settings)
        && image.TryGetGroup(name, out GroupImage? group)
        && group is { Type: GroupType.Shared, Settings: { Queue: null, IsObserver: false } }
        && group.Declares(name);
}
