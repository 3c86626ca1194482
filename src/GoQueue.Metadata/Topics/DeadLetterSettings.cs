namespace GoQueue.Metadata.Topics;

/// <summary>Derives the settings of a dead-letter topic from the settings of its source.</summary>
public static class DeadLetterSettings
{
    /// <summary>Extra bytes allowed for the headers that dead-lettering adds to a maximum-size message.</summary>
    private const int ExtraHeaderBytes = 16 << 10;

    /// <summary>
    /// How far pending dead letters may exceed an inherited size limit. A dead-letter partition can receive larger copies of a message from
    /// several groups, and the messages of several partitions.
    /// </summary>
    private const int InheritedSizeFactor = 10;

    /// <summary>Returns the settings of a new dead-letter topic.</summary>
    public static TopicSettingsPatch For(TopicSettings source) =>
        RetentionOf(source) with
        {
            ReplicationFactor = source.ReplicationFactor,
            FlushMode = source.FlushMode == TopicFlushMode.Flush ? TopicFlushMode.Flush : null,
            UncleanLeaderElection = source.UncleanLeaderElection ? null : false,
            Tiered = source.Tiered,
            LocalRetentionMillis = source.LocalRetentionMillis,
            LocalRetentionBytes = source.LocalRetentionBytes,

            MaxMessageBytes = SizeLimitOf(source),
            Tracing = new TraceSampling(TraceSampling.All, IsFlagged: false), // every message in this topic has failed
        };

    /// <summary>Returns the change to a dead-letter topic after a change to its source, or null if none is needed.</summary>
    /// <param name="source">The settings of the source after the change.</param>
    /// <param name="isShared">Whether the topic may hold the messages of other sources, so that its protection must never shrink.</param>
    public static TopicSettingsPatch? Follow(TopicSettings before, TopicSettings source, TopicImage topic, bool isShared = false)
    {
        // A new replication factor needs a reassignment, which also sets the minimum.
        TopicSettings deadLetters = topic.Settings;
        bool followsMinimum =
            (isShared ? source.MinInSyncReplicas > deadLetters.MinInSyncReplicas : source.MinInSyncReplicas != before.MinInSyncReplicas)
            && source.ReplicationFactor == deadLetters.ReplicationFactor
            && topic.Partitions.All(partition => partition.Target.Count >= source.MinInSyncReplicas);

        bool followsAll = isShared && deadLetters.InheritsRetention;

        // The size limit never shrinks, because the source may still hold larger messages.
        int sizeLimit = Math.Max(SizeLimitOf(source), deadLetters.MaxMessageBytes);
        TopicSettingsPatch patch = (
            deadLetters.InheritsRetention ? Inherited(source, deadLetters, isShared) : Raised(before, source, deadLetters)
        ) with
        {
            MinInSyncReplicas = followsMinimum ? source.MinInSyncReplicas : null,
            FlushMode =
                source.FlushMode == TopicFlushMode.Flush && (followsAll || before.FlushMode != source.FlushMode)
                    ? TopicFlushMode.Flush
                    : null,
            UncleanLeaderElection = !source.UncleanLeaderElection && (followsAll || before.UncleanLeaderElection) ? false : null,
            MaxMessageBytes = sizeLimit,
            SegmentBytes = Math.Max(sizeLimit, deadLetters.SegmentBytes),
            Tiered = source.Tiered && (deadLetters with { Tiered = true }).ValidateStored() is null ? true : null,

            // A value that was set on the dead-letter topic itself stays.
            LocalRetentionMillis = deadLetters.LocalRetentionMillis == before.LocalRetentionMillis ? source.LocalRetentionMillis : null,
            LocalRetentionBytes = deadLetters.LocalRetentionBytes == before.LocalRetentionBytes ? source.LocalRetentionBytes : null,
        };
        return patch.ApplyTo(deadLetters) == deadLetters ? null : patch;
    }

    /// <summary>Returns the partition size above which retention deletes pending dead letters.</summary>
    public static long PendingBytesOf(TopicSettings topic) =>
        InheritsSizeLimit(topic) ? WithAllowance(topic.RetentionBytes) : topic.RetentionBytes;

    /// <summary>
    /// Returns the size above which retention deletes the pending messages of a topic that may have its own size limit. A limit that is
    /// at least that of a source keeps that source's allowance, so that raising the limit never deletes messages.
    /// </summary>
    public static long PendingBytesOf(TopicSettings topic, IEnumerable<TopicSettings> sources) =>
        sources
            .Select(RetentionBytesOf)
            .Where(bytes => !topic.KeepUnsettled && bytes >= 0 && bytes <= topic.RetentionBytes)
            .Select(WithAllowance)
            .Append(PendingBytesOf(topic))
            .Max();

    /// <summary>Returns whether the topic is, or was, the dead-letter topic that a group names.</summary>
    public static bool IsShared(MetadataImage image, string topic) =>
        image.DeadLetterSources.Of(topic).Count > 0 || image.GroupsDeadLetteringTo(topic).Any();

    /// <summary>Returns the names of the existing dead-letter topics that hold or will receive messages of a source.</summary>
    public static IReadOnlyList<string> FollowersOf(MetadataImage image, string source) =>
        [
            .. image
                .SubscribersOf(source)
                .Where(group => group.Declares(source))
                .Select(static group => group.Settings!.DeadLetterTopic)
                .OfType<string>()
                .Append(DeadLetterTopic.Of(source))
                .Union(image.DeadLetterSources.Topics.Where(name => image.DeadLetterSources.Contains(name, source)))
                .Where(name => DeadLetterTopic.IsDeadLetterTopic(name) && name != source && image.TryGetTopic(name, out _))
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>Returns the sources of a dead-letter topic, including the deleted ones that can be restored.</summary>
    public static IEnumerable<TopicImage> SourcesOf(MetadataImage image, string deadLetters)
    {
        string[] names = SourceNamesOf(image, deadLetters);
        return names.Length == 0
            ? []
            : TopicPattern
                .Find(image, names)
                .Concat(
                    image.DeletedTopics.All.Select(static deleted => deleted.Topic).Where(topic => TopicPattern.Selects(names, topic.Name))
                );
    }

    /// <summary>
    /// Returns the change that protects a dead-letter topic as well as a source whose earlier changes it may have missed, or null if none
    /// is needed. It never lowers the protection.
    /// </summary>
    public static TopicSettingsPatch? CatchUp(TopicSettings source, TopicImage topic) =>
        Follow(source with { FlushMode = TopicFlushMode.None, UncleanLeaderElection = true }, source, topic, isShared: true);

    /// <summary>Returns the change that gives a shared dead-letter topic as many replicas as a source, or null if none is needed.</summary>
    public static TopicSettingsPatch? ReplicationFor(TopicSettings source, TopicImage topic) =>
        topic.Settings.InheritsRetention && source.ReplicationFactor > topic.Settings.ReplicationFactor
            ? new TopicSettingsPatch
            {
                ReplicationFactor = source.ReplicationFactor,

                // The reassignment itself raises the minimum to two, once the new replicas are in sync.
                MinInSyncReplicas =
                    source.MinInSyncReplicas > Math.Max(2, topic.Settings.MinInSyncReplicas) ? source.MinInSyncReplicas : null,
            }
            : null;

    /// <summary>Returns the change that adds the replicas for which no broker was available earlier, or null if none can be added.</summary>
    public static TopicSettingsPatch? Complete(MetadataImage image, TopicImage topic)
    {
        int attainable = Math.Min(topic.Settings.ReplicationFactor, image.Brokers.Count(static broker => broker.MayHostNew));
        return topic.Settings.InheritsRetention && topic.Partitions.Any(partition => partition.Target.Count < attainable)
            ? new TopicSettingsPatch { ReplicationFactor = topic.Settings.ReplicationFactor }
            : null;
    }

    /// <summary>
    /// Derives the settings of a topic that is being restored from its sources. This is part of the restore command, because retention
    /// applies from the moment of the restore.
    /// </summary>
    internal static TopicImage Restore(MetadataImage image, TopicImage deleted, string newName, long version)
    {
        TopicImage topic = deleted;
        foreach (TopicImage source in SourcesOf(image, deleted.Name).Concat(SourcesOf(image, newName)))
        {
            if (
                source.Id != topic.Id
                && CatchUp(source.Settings, topic)?.ApplyTo(topic.Settings) is { } raised
                && raised.ValidateStored() is null
            )
            {
                topic = topic.With(raised, version);
            }
        }

        return topic;
    }

    private static string[] SourceNamesOf(MetadataImage image, string deadLetters) =>
        DeadLetterTopic.SourceOf(deadLetters) is not { } implied
            ? []
            :
            [
                implied,
                .. image.DeadLetterSources.Of(deadLetters),
                .. image.GroupsDeadLetteringTo(deadLetters).SelectMany(static group => group.Settings!.Topics),
            ];

    private static TopicSettingsPatch Inherited(TopicSettings source, TopicSettings deadLetters, bool isShared) =>
        RetentionOf(source) with
        {
            RetentionMillis = isShared ? Longer(RetentionMillisOf(source), deadLetters.RetentionMillis) : RetentionMillisOf(source),
            RetentionBytes = isShared ? Longer(RetentionBytesOf(source), deadLetters.RetentionBytes) : RetentionBytesOf(source),
            KeepUnsettled = deadLetters.CleanupPolicy.Deletes() && (source.KeepUnsettled || (isShared && deadLetters.KeepUnsettled)),
        };

    /// <summary>
    /// Raises the values of a topic that no longer inherits its retention. Only a value that an operator has set below the source's stays.
    /// </summary>
    private static TopicSettingsPatch Raised(TopicSettings before, TopicSettings source, TopicSettings deadLetters)
    {
        long pendingBefore = PendingBytesOf(For(before).ApplyTo(TopicSettings.Default));
        long pending = PendingBytesOf(For(source).ApplyTo(TopicSettings.Default));
        return new()
        {
            RetentionMillis = Raise(deadLetters.RetentionMillis, RetentionMillisOf(before), RetentionMillisOf(source)),
            RetentionBytes =
                deadLetters.RetentionBytes == pendingBefore
                    ? Longer(pendingBefore, pending)
                    : Raise(deadLetters.RetentionBytes, RetentionBytesOf(before), RetentionBytesOf(source)),
            KeepUnsettled = source.KeepUnsettled && !before.KeepUnsettled && deadLetters.CleanupPolicy.Deletes() ? true : null,
            UsesKafkaBounds = true,
        };

        static long? Raise(long own, long before, long after) => Longer(own, before) == own ? Longer(own, after) : null;
    }

    /// <summary>Returns whether a dead-letter topic deletes messages at a size limit that it has taken from a source.</summary>
    private static bool InheritsSizeLimit(TopicSettings topic) =>
        topic is { InheritsRetention: true, KeepUnsettled: false, RetentionBytes: >= 0 };

    private static long WithAllowance(long bytes) => long.CreateSaturating((Int128)bytes * InheritedSizeFactor);

    /// <summary>A negative retention is unlimited.</summary>
    private static long Longer(long one, long other) => one < 0 || other < 0 ? -1 : Math.Max(one, other);

    private static TopicSettingsPatch RetentionOf(TopicSettings source) =>
        new()
        {
            RetentionMillis = RetentionMillisOf(source),
            RetentionBytes = RetentionBytesOf(source),
            KeepUnsettled = source.KeepUnsettled,
            InheritsRetention = true,
            UsesKafkaBounds = true, // a Kafka client may have configured the source
        };

    /// <summary>A source whose cleanup policy does not delete ignores its retention settings, so its retention is unlimited.</summary>
    private static long RetentionMillisOf(TopicSettings source) => source.CleanupPolicy.Deletes() ? source.RetentionMillis : -1;

    private static long RetentionBytesOf(TopicSettings source) => source.CleanupPolicy.Deletes() ? source.RetentionBytes : -1;

    private static int SizeLimitOf(TopicSettings source) =>
        Math.Min(source.MaxMessageBytes + ExtraHeaderBytes, TopicSettings.LargestMessageBytes);
}
