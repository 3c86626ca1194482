using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Groups;

/// <summary>
/// The rules for the log of an SNS topic (ADR 0103). The log is the topic with the name of the SNS topic's group. Only its relay writes
/// and deletes its messages.
/// </summary>
public static class SnsLogs
{
    /// <summary>Has space for a request of 1 MiB, and for what the records add to its messages.</summary>
    private const int MaxBatchBytes = 2 << 20;

    public static readonly Error ForeignWrite = new(
        ErrorCode.InvalidArgument,
        "this topic is the log of an SNS topic; publish through SNS"
    );

    /// <summary>Small segments free the relayed messages soon.</summary>
    public static readonly TopicSettingsPatch Settings = new()
    {
        IsSnsLog = true,
        RetentionMillis = -1,
        RetentionBytes = -1,
        CleanupPolicy = CleanupPolicy.Delete,
        FlushMode = TopicFlushMode.Flush,
        UncleanLeaderElection = false,
        MaxMessageBytes = MaxBatchBytes,
        SegmentBytes = MaxBatchBytes,
        TimestampType = TimestampType.Append,
        DeduplicationWindowMillis = QueueTopics.DeduplicationMillis,
        SchemaValidation = SchemaValidation.Off,
        Tiered = false,
    };

    public static bool IsLog(TopicSettings settings) => settings.IsSnsLog;

    /// <summary>Returns null until a publish has needed the log.</summary>
    public static TopicImage? Find(MetadataImage image, string group) =>
        image.TryGetTopic(group, out TopicImage? log) && log.Settings.IsSnsLog ? log : null;

    /// <summary>Returns whether an SNS topic has a log or can get one. An ordinary topic may have taken the name.</summary>
    public static bool IsAvailable(MetadataImage image, string group) =>
        image.Level >= FeatureLevel.SnsLogs && (Find(image, group) is not null || image.Registry.SpellingOf(group) is null);

    /// <summary>Returns InvalidConfiguration for a change that could lose or reorder the messages of a log, otherwise null.</summary>
    internal static Error? CheckChange(TopicImage log, TopicSettings settings, int partitions) =>
        partitions == 1
        && settings
            is {
                RetentionMillis: -1,
                RetentionBytes: -1,
                DeleteSettledAfterMillis: -1,
                CleanupPolicy: CleanupPolicy.Delete,
                ReleaseSettled: not ReleaseSettled.Always,
                MaxMessageBytes: >= MaxBatchBytes,
                TimestampType: TimestampType.Append,
                DeduplicationWindowMillis: >= QueueTopics.DeduplicationMillis,
                SchemaValidation: SchemaValidation.Off,
            }
            ? null
            : new Error(
                ErrorCode.InvalidConfiguration,
                $"topic {log.Name} is the log of an SNS topic, so its partitions, retention, timestamps and validation are fixed, and its "
                    + "size limit and deduplication window cannot be lowered"
            );
}
