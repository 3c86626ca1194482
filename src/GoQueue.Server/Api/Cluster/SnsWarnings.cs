using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;

namespace GoQueue.Server.Api.Cluster;

/// <summary>Describes the SNS topics whose messages do not reach a queue, or that cannot keep their guarantees.</summary>
internal static class SnsWarnings
{
    private const int MaxLines = 20;

    /// <param name="isVisible">Whether the caller may describe a topic.</param>
    public static IEnumerable<string> Of(MetadataImage image, Func<string, bool> isVisible) =>
        image
            .Groups.Where(group => group.Settings?.SnsTopic is not null && isVisible(group.Name))
            .SelectMany(group => Of(image, group, isVisible))
            .Take(MaxLines);

    private static IEnumerable<string> Of(MetadataImage image, GroupImage group, Func<string, bool> isVisible)
    {
        SnsProgress? progress = SnsLogs.Find(image, group.Name) is { } log ? SnsProgress.Of(image, group.Id, new(log.Id, default)) : null;
        if (image.Level >= FeatureLevel.SnsLogs && !SnsLogs.IsAvailable(image, group.Name))
        {
            yield return $"SNS topic {group.Name} cannot have a log, because an ordinary topic has that name: its queues can get different "
                + "orders, and one of them can fail a publish; delete that topic";
        }

        foreach (SnsSubscription one in group.Settings!.SnsTopic!.Subscriptions.Where(one => isVisible(one.Queue)))
        {
            if (!QueueSettings.Exists(image, one.Queue))
            {
                bool isRedriven = one.DeadLetterQueue is { } dead && QueueSettings.Exists(image, dead);
                yield return $"SNS topic {group.Name} has a subscription of the missing queue {one.Queue}, so its copies "
                    + $"{(isRedriven ? "go to the dead-letter queue" : "are not stored")}: create the queue, or unsubscribe it";
            }
            else if (progress?.Lagging.ContainsKey(one.Id) is true)
            {
                yield return $"SNS topic {group.Name} keeps copies that queue {one.Queue} cannot store now: check its partitions and its storage quota";
            }
        }
    }
}
