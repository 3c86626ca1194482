using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Policy;

/// <summary>
/// Keeps a topic's minimum ISR size in step with its replication factor. A higher minimum stays pending until the new replicas have
/// caught up, because the topic would otherwise reject publishes while they are copied.
/// </summary>
public static class ReplicationPolicy
{
    public const int DefaultFactor = 3;

    /// <summary>Returns the number of replicas that a topic should have now. A default factor grows with the cluster.</summary>
    public static int FactorOf(TopicSettings settings, MetadataImage image) =>
        settings.HasDefaultFactor
            ? Math.Max(settings.ReplicationFactor, Math.Min(DefaultFactor, image.Brokers.Count(static broker => broker.MayHostNew)))
            : settings.ReplicationFactor;

    /// <summary>Records whether the replication factor was chosen by default.</summary>
    public static TopicSettings MarkDefault(TopicSettings settings, bool isDefault, byte level) =>
        settings with
        {
            HasDefaultFactor = isDefault && settings.ReplicationFactor < DefaultFactor && level >= FeatureLevel.DefaultFactors,
        };

    /// <summary>Returns the default minimum, with which a topic stays writable when one replica fails.</summary>
    public static int DefaultMinInSync(int replicationFactor) => replicationFactor >= 3 ? 2 : 1;

    /// <summary>Returns the pending minimum, or else the current one.</summary>
    public static int TargetMinInSync(TopicSettings settings) => Math.Max(settings.MinInSyncReplicas, settings.PendingMinInSyncReplicas);

    /// <summary>
    /// Applies a patch. Unless the patch sets the minimum, a default minimum follows the replication factor, and any other minimum
    /// is only capped by it.
    /// </summary>
    public static TopicSettings Apply(TopicSettingsPatch patch, TopicSettings before, byte level)
    {
        TopicSettings after = patch.ApplyTo(before) with { PendingMinInSyncReplicas = 0 };
        if (patch.SetsReplicationFactor())
        {
            after = MarkDefault(after, isDefault: patch.ReplicationFactor is null, level);
        }

        if (patch.SetsMinInSync())
        {
            return after;
        }

        int previous = TargetMinInSync(before);
        int target =
            previous == DefaultMinInSync(before.ReplicationFactor)
                ? DefaultMinInSync(after.ReplicationFactor)
                : Math.Min(previous, Math.Max(1, after.ReplicationFactor));
        return Defer(after with { MinInSyncReplicas = target }, before.MinInSyncReplicas, level);
    }

    /// <summary>Lowers the minimum to <paramref name="current"/> until more replicas are in sync.</summary>
    /// <param name="level">The cluster's format level. Below level 2 nothing can be pending, so the minimum stays lowered.</param>
    public static TopicSettings Defer(TopicSettings settings, int current, byte level) =>
        settings.MinInSyncReplicas <= current
            ? settings
            : settings with
            {
                MinInSyncReplicas = current,
                PendingMinInSyncReplicas = level >= FeatureLevel.PendingMinInSync ? TargetMinInSync(settings) : 0,
            };

    /// <summary>Returns the commands that apply the pending minimums that are due.</summary>
    public static IEnumerable<AlterTopicCommand> Due(IEnumerable<TopicId> topics, MetadataImage image)
    {
        foreach (TopicId id in topics)
        {
            if (
                image.TryGetTopic(id, out TopicImage? topic)
                && topic.Settings.PendingMinInSyncReplicas is > 0 and int pending
                && topic.Partitions.All(partition => partition.Target.Count(partition.InSync.Contains) >= pending)
            )
            {
                yield return new AlterTopicCommand(
                    id,
                    topic.Settings with
                    {
                        MinInSyncReplicas = pending,
                        PendingMinInSyncReplicas = 0,
                    },
                    topic.Version
                );
            }
        }
    }
}
