using GoQueue.Cli.Failures;
using GoQueue.Client;

namespace GoQueue.Cli.Topics;

/// <summary>All topic settings. The options, the <c>--config</c> keys, and the table and JSON output are derived from this list.</summary>
internal static class TopicSettingTable
{
    public static IReadOnlyList<TopicSetting> All { get; } =
    [
        TopicSetting.Duration(
            "retentionMs",
            "retention",
            "Minimum time to retain messages; -1 for unlimited. Default: 7d.",
            static topic => topic.Retention,
            static (topic, value) => topic with { Retention = value },
            unlimited: true
        ) with
        {
            Alias = ("retentionHours", static (topic, key, value) => topic with { Retention = TopicSetting.ParseHours(key, value) }),
        },
        TopicSetting.Size(
            "retentionBytes",
            "retention-bytes",
            "Approximate maximum size retained per partition; -1 for unlimited. Default: -1.",
            static topic => topic.RetentionBytes,
            static (topic, value) => topic with { RetentionBytes = value },
            unlimited: true
        ),
        TopicSetting.Size(
            "segmentBytes",
            "segment-bytes",
            "Size at which a log segment is rolled. Default: 64MiB.",
            static topic => topic.SegmentBytes,
            static (topic, value) => topic with { SegmentBytes = value }
        ),
        TopicSetting.Duration(
            "segmentMs",
            "segment-age",
            "Age at which a log segment is rolled. Default: 7d.",
            static topic => topic.SegmentAge,
            static (topic, value) => topic with { SegmentAge = value }
        ),
        TopicSetting.Choice(
            "cleanupPolicy",
            "cleanup-policy",
            "delete removes old messages; compact keeps the latest message of each key; compact-delete does both. Default: delete.",
            static topic => topic.Cleanup,
            static (topic, value) => topic with { Cleanup = value },
            ("compact,delete", TopicCleanup.CompactDelete),
            ("delete,compact", TopicCleanup.CompactDelete)
        ) with
        {
            DescribeOrder = -1,
        },
        TopicSetting.Size(
            "maxMessageBytes",
            "max-message-bytes",
            "Maximum size of a message batch. Default: 1MiB.",
            static topic => topic.MaxMessageBytes,
            static (topic, value) => topic with { MaxMessageBytes = (int)Math.Min(value.GetValueOrDefault(), int.MaxValue) }
        ),
        TopicSetting.Choice(
            "flushMode",
            "flush-mode",
            "When to fsync: before acknowledging (flush), every --flush-interval (interval), or when the operating system decides "
                + "(none). Default: flush.",
            static topic => topic.Flush,
            static (topic, value) => topic with { Flush = value }
        ),
        TopicSetting.Duration(
            "flushIntervalMs",
            "flush-interval",
            "Time between fsyncs with --flush-mode interval. Default: 1s.",
            static topic => topic.FlushInterval,
            static (topic, value) => topic with { FlushInterval = value }
        ),
        TopicSetting.Count(
            "replicationFactor",
            "replication-factor",
            "Number of replicas per partition. A change starts a reassignment, also of the dead-letter topic. Default: 3, or the "
                + "number of nodes if lower.",
            static topic => topic.ReplicationFactor,
            static (topic, value) => topic with { ReplicationFactor = value },
            max: 8
        ),
        TopicSetting.Count(
            "minInSyncReplicas",
            "min-in-sync-replicas",
            "Minimum number of in-sync replicas for acks=all. Default: 2 with three or more replicas, otherwise 1.",
            static topic => topic.MinInSyncReplicas,
            static (topic, value) => topic with { MinInSyncReplicas = value },
            max: 8
        ),
        TopicSetting.Flag(
            "uncleanLeaderElection",
            "unclean-leader-election",
            "Allow an out-of-sync replica to become leader as a last resort. Acknowledged messages can be lost. Default: false.",
            static topic => topic.UncleanLeaderElection,
            static (topic, value) => topic with { UncleanLeaderElection = value }
        ),
        TopicSetting.Count(
            "maxAttempts",
            "max-attempts",
            "Maximum number of delivery attempts before a message is dead-lettered. Default: 3.",
            static topic => topic.MaxAttempts,
            static (topic, value) => topic with { MaxAttempts = value },
            max: 1000
        ),
        TopicSetting.Duration(
            "visibilityMs",
            "visibility",
            "Visibility timeout: how long a message stays leased to an unresponsive consumer. Default: 30s.",
            static topic => topic.Visibility,
            static (topic, value) => topic with { Visibility = value }
        ),
        TopicSetting.Duration(
            "retryBackoffMs",
            "retry-backoff",
            "Backoff after the first failed attempt. It grows with each failure, up to one minute or this value, whichever is longer. "
                + "Default: 1s.",
            static topic => topic.RetryBackoff,
            static (topic, value) => topic with { RetryBackoff = value }
        ),
        TopicSetting.Choice(
            "retryBackoffType",
            "retry-backoff-type",
            "Backoff growth: exponential (1, 2, 4, 8 s) or linear (1, 2, 3, 4 s). Default: exponential.",
            static topic => topic.RetryBackoffType,
            static (topic, value) => topic with { RetryBackoffType = value }
        ),
        TopicSetting.Flag(
            "deadLetter",
            "dead-letter",
            "Store messages that exhaust their attempts or are rejected in TOPIC.dlq (see goqueue dlq). Default: true.",
            static topic => topic.DeadLetter,
            static (topic, value) => topic with { DeadLetter = value }
        ),
        TopicSetting.Flag(
            "deadLetterExpired",
            "dead-letter-expired",
            "Also dead-letter messages whose TTL (goqueue-ttl-ms) expires before a group receives them. Default: false.",
            static topic => topic.DeadLetterExpired,
            static (topic, value) => topic with { DeadLetterExpired = value }
        ),
        TopicSetting.Choice(
            "timestampType",
            "timestamps",
            "Timestamp type: set by the producer (create) or by the broker (append). Default: create.",
            static topic => topic.Timestamps,
            static (topic, value) => topic with { Timestamps = value }
        ),
        TopicSetting.Duration(
            "timestampDifferenceMs",
            "timestamp-difference",
            "Reject messages whose timestamp differs from the broker's clock by more than this. Default: -1 (unlimited).",
            static topic => topic.TimestampDifference,
            static (topic, value) => topic with { TimestampDifference = value },
            unlimited: true
        ) with
        {
            Format = static topic =>
                topic.TimestampDifference == Timeout.InfiniteTimeSpan ? "any" : TopicSettingText.Duration(topic.TimestampDifference),
        },
        TopicSetting.Duration(
            "deduplicationWindowMs",
            "deduplication-window",
            "How long message IDs are remembered for deduplication, up to 30d; 0 disables deduplication. Default: 10m.",
            static topic => topic.DeduplicationWindow,
            static (topic, value) => topic with { DeduplicationWindow = value }
        ) with
        {
            Alias = ("deduplicationWindow", null),
            Format = static topic =>
                topic.DeduplicationWindow == TimeSpan.Zero ? "none" : TopicSettingText.Duration(topic.DeduplicationWindow),
        },
        TopicSetting.Text(
            "priorityWeights",
            "priority-weights",
            "Delivery weights of the priorities critical, high, normal, low and background in shared groups, or strict for highest "
                + "priority first. Default: 50/25/15/7/3.",
            static topic => topic.PriorityWeights,
            static (topic, value) => topic with { PriorityWeights = value },
            placeholder: "WEIGHTS"
        ),
        TopicSetting.Choice(
            "priorityUnit",
            "priority-unit",
            "Unit in which the priority weights are measured. Default: bytes.",
            static topic => topic.PriorityUnit,
            static (topic, value) => topic with { PriorityUnit = value }
        ),
        TopicSetting.Choice(
            "schemaValidation",
            "schema-validation",
            "Validate messages against their schema: warn marks invalid messages, and enforce rejects them. Default: off.",
            static topic => topic.SchemaValidation,
            static (topic, value) => topic with { SchemaValidation = value }
        ) with
        {
            DescribeOrder = 1,
        },
        TopicSetting.Text(
            "schemaSubject",
            "schema-subject",
            "Subject under which the schema of a validated message must be registered: any, topic-name (TOPIC-value), record-name, "
                + "topic-record-name, or subject:NAME. Default: any.",
            static topic => topic.SchemaSubject,
            static (topic, value) =>
                value is "" // gRPC would treat it as "unchanged"
                    ? throw CommandFailure.Usage("the schema subject is empty", "use any to remove the restriction")
                    : topic with
                    {
                        SchemaSubject = value,
                    },
            placeholder: "STRATEGY"
        ) with
        {
            DescribeOrder = 1,
        },
        TopicSetting.Choice(
            "partitioner",
            "partitioner",
            "How keys map to partitions: hash ranges, murmur2 as in Kafka's Java client, or crc32 as in librdkafka. Match the Kafka "
                + "clients that also produce to the topic. Default: ranges.",
            static topic => topic.Partitioner,
            static (topic, value) => topic with { Partitioner = value }
        ) with
        {
            DescribeOrder = 2,
        },
        TopicSetting.Text(
            "tracing",
            "tracing",
            "Messages to trace (see goqueue trace): failures, a sample such as 1%, flagged (traced by the producer), or flagged+1%. "
                + "Default: failures.",
            static topic => topic.Tracing,
            static (topic, value) => topic with { Tracing = value },
            placeholder: "SAMPLING"
        ),
        TopicSetting.Duration(
            "deleteRetentionMs",
            "delete-retention",
            "How long a tombstone is kept after compaction first processes it; -1 for unlimited. Default: 1d.",
            static topic => topic.DeleteRetention,
            static (topic, value) => topic with { DeleteRetention = value },
            unlimited: true
        ),
        TopicSetting.Duration(
            "minCompactionLagMs",
            "min-compaction-lag",
            "Minimum age of a message before compaction processes it; -1 for unlimited. Default: 0.",
            static topic => topic.MinCompactionLag,
            static (topic, value) => topic with { MinCompactionLag = value },
            unlimited: true
        ),
        TopicSetting.Duration(
            "maxCompactionLagMs",
            "max-compaction-lag",
            "Age of an uncompacted message that triggers compaction at any dirty ratio; -1 for unlimited. Default: -1.",
            static topic => topic.MaxCompactionLag,
            static (topic, value) => topic with { MaxCompactionLag = value },
            unlimited: true
        ),
        TopicSetting.Duration(
            "timestampBeforeMaxMs",
            "timestamp-before-max",
            "How far a producer's timestamp may be in the past; -1 for unlimited. Default: -1.",
            static topic => topic.TimestampBeforeMax,
            static (topic, value) => topic with { TimestampBeforeMax = value },
            unlimited: true
        ),
        TopicSetting.Duration(
            "timestampAfterMaxMs",
            "timestamp-after-max",
            "How far a producer's timestamp may be in the future; -1 for unlimited. Default: -1.",
            static topic => topic.TimestampAfterMax,
            static (topic, value) => topic with { TimestampAfterMax = value },
            unlimited: true
        ),
        TopicSetting.Ratio(
            "minCleanableDirtyRatio",
            "min-cleanable-dirty-ratio",
            "Uncompacted fraction of the closed segments that triggers compaction, 0 to 1. Default: 0.5.",
            static topic => topic.MinCleanableDirtyRatio,
            static (topic, value) => topic with { MinCleanableDirtyRatio = value }
        ),
        TopicSetting.Text(
            "kafkaHints",
            "kafka-hints",
            "Kafka topic configs that are stored without effect: none, or NAME=VALUE pairs separated by semicolons. Default: none.",
            static topic => topic.KafkaHints,
            static (topic, value) =>
                value is "" // gRPC would treat it as "unchanged"
                    ? throw CommandFailure.Usage("the list of Kafka hints is empty", "use none to remove all hints")
                    : topic with
                    {
                        KafkaHints = value,
                    },
            placeholder: "HINTS"
        ),
        TopicSetting.Switch(
            "keepUnsettled",
            "keep-unsettled",
            "Keep messages until every group has settled them; at the size limit, reject publishes. Default: false.",
            static topic => topic.KeepUnsettled,
            static (topic, value) => topic with { KeepUnsettled = value }
        ),
        TopicSetting.Duration(
            "deleteSettledAfterMs",
            "delete-settled-after",
            "Delete messages this long after every group has settled them; requires a declared group. Default: -1, never.",
            static topic => topic.DeleteSettledAfter,
            static (topic, value) => topic with { DeleteSettledAfter = value },
            unlimited: true
        ),
        TopicSetting.Choice(
            "releaseSettled",
            "release-settled",
            "When the settled messages behind a pending one are freed. Default: when-full, before a limit or quota rejects publishes.",
            static topic => topic.ReleaseSettled,
            static (topic, value) => topic with { ReleaseSettled = value }
        ),
        TopicSetting.Duration(
            "jobHistoryMs",
            "job-history",
            "Keep the id, outcome and result of a job for this long after the job has ended. Default: 0, no history.",
            static topic => topic.JobHistory,
            static (topic, value) => topic with { JobHistory = value }
        ),
        TopicSetting.Switch(
            "tiered",
            "tiered",
            "Upload the topic to the object store and evict it from local disks. Cannot be turned off again. Default: false.",
            static topic => topic.Tiered,
            static (topic, value) => topic with { Tiered = value }
        ),
        TopicSetting.Duration(
            "localRetentionMs",
            "local-retention",
            "How long a tiered topic keeps uploaded segments on local disks; -1 for unlimited. Default: 1d.",
            static topic => topic.LocalRetention,
            static (topic, value) => topic with { LocalRetention = value },
            unlimited: true
        ),
        TopicSetting.Size(
            "localRetentionBytes",
            "local-retention-bytes",
            "Local size per partition above which a tiered topic evicts uploaded segments; -1 for unlimited. Default: -1.",
            static topic => topic.LocalRetentionBytes,
            static (topic, value) => topic with { LocalRetentionBytes = value },
            unlimited: true
        ),
    ];
}
