using System.CommandLine;
using GoQueue.Cli.Hosting;
using GoQueue.Client;

namespace GoQueue.Cli.Topics;

/// <summary>The settings of a topic as options, for create and alter, and as <c>--config key=value</c> with the names that the REST interface uses.</summary>
internal sealed class TopicSettingOptions
{
    private readonly Option<TimeSpan?> retention = OptionOf.Duration(
        "--retention", "Minimum time to retain messages; -1 for unlimited. Default: 7d.", forever: true);
    private readonly Option<long?> retentionBytes = OptionOf.Size(
        "--retention-bytes", "Approximate maximum size retained per partition; -1 for unlimited. Default: -1.", unlimited: true);
    private readonly Option<long?> segmentBytes = OptionOf.Size(
        "--segment-bytes", "Size at which a log segment is rolled. Default: 64MiB.");
    private readonly Option<TimeSpan?> segmentAge = OptionOf.Duration(
        "--segment-age", "Age at which a log segment is rolled. Default: 7d.");
    private readonly Option<TopicCleanup?> cleanup = OptionOf.Choice<TopicCleanup>(
        "--cleanup-policy",
        [],
        "delete removes old messages; compact keeps the latest message of each key. Default: delete.",
        ("delete", TopicCleanup.Delete),
        ("compact", TopicCleanup.Compact));

    private readonly Option<long?> maxMessageBytes = OptionOf.Size(
        "--max-message-bytes", "Maximum size of a message batch. Default: 1MiB.");
    private readonly Option<TopicFlush?> flushMode = OptionOf.Choice<TopicFlush>(
        "--flush-mode",
        [],
        "When to fsync: before acknowledging (flush), every --flush-interval (interval), or when the operating system decides (none). "
        + "Default: flush.",
        ("flush", TopicFlush.Flush),
        ("interval", TopicFlush.Interval),
        ("none", TopicFlush.None));

    private readonly Option<TimeSpan?> flushInterval = OptionOf.Duration(
        "--flush-interval", "Time between fsyncs with --flush-mode interval. Default: 1s.");
    private readonly Option<long?> replicationFactor = OptionOf.Whole(
        "--replication-factor",
        [],
        "Number of replicas per partition, applied when partitions are assigned to nodes. Default: 3, or the number of nodes if lower.",
        "COUNT",
        1,
        8);

    private readonly Option<long?> minInSync = OptionOf.Whole(
        "--min-in-sync-replicas",
        [],
        "Minimum number of in-sync replicas for acks=all. Default: 2 with three or more replicas, otherwise 1.",
        "COUNT",
        1,
        8);

    private readonly Option<bool?> unclean = OptionOf.Choice<bool>(
        "--unclean-leader-election",
        [],
        "Allow an out-of-sync replica to become leader as a last resort. Acknowledged messages can be lost. Default: false.",
        ("true", true),
        ("false", false));

    private readonly Option<long?> maxAttempts = OptionOf.Whole(
        "--max-attempts", [], "Maximum number of delivery attempts before a message is dead-lettered. Default: 3.", "COUNT", 1, 1000);
    private readonly Option<TimeSpan?> visibility = OptionOf.Duration(
        "--visibility", "Visibility timeout: how long a message stays leased to an unresponsive consumer. Default: 30s.");
    private readonly Option<TimeSpan?> retryBackoff = OptionOf.Duration(
        "--retry-backoff",
        "Backoff after the first failed attempt. It grows with each failure, up to one minute or this value, whichever is longer. Default: "
        + "1s.");
    private readonly Option<TopicRetryBackoff?> retryBackoffType = OptionOf.Choice<TopicRetryBackoff>(
        "--retry-backoff-type",
        [],
        "Backoff growth: exponential (1, 2, 4, 8 s) or linear (1, 2, 3, 4 s). Default: exponential.",
        ("exponential", TopicRetryBackoff.Exponential),
        ("linear", TopicRetryBackoff.Linear));

    private readonly Option<bool?> deadLetter = OptionOf.Choice<bool>(
        "--dead-letter",
        [],
        "Store messages that exhaust their attempts or are rejected in TOPIC.dlq (see goqueue dlq). Default: true.",
        ("true", true),
        ("false", false));

    private readonly Option<bool?> deadLetterExpired = OptionOf.Choice<bool>(
        "--dead-letter-expired",
        [],
        "Also dead-letter messages whose TTL (goqueue-ttl-ms) expires before a group receives them. Default: false.",
        ("true", true),
        ("false", false));

    private readonly Option<TopicTimestamps?> timestamps = OptionOf.Choice<TopicTimestamps>(
        "--timestamps",
        [],
        "Timestamp type: set by the producer (create) or by the broker (append). Default: create.",
        ("create", TopicTimestamps.Create),
        ("append", TopicTimestamps.Append));

    private readonly Option<TimeSpan?> timestampDifference = OptionOf.Duration(
        "--timestamp-difference",
        "Reject messages whose timestamp differs from the broker's clock by more than this. Default: -1 (unlimited).",
        forever: true);

    private readonly Option<TimeSpan?> deduplicationWindow = OptionOf.Duration(
        "--deduplication-window",
        "How long message IDs are remembered for deduplication, up to 30d; 0 disables deduplication. Default: 10m.");

    private readonly Option<string?> priorityWeights = OptionOf.Text(
        "--priority-weights",
        "Delivery weights of the priorities critical, high, normal, low and background in shared groups, or strict for highest priority "
        + "first. Default: 50/25/15/7/3.",
        "WEIGHTS");

    private readonly Option<TopicPriorityUnit?> priorityUnit = OptionOf.Choice<TopicPriorityUnit>(
        "--priority-unit",
        [],
        "Unit in which the priority weights are measured. Default: bytes.",
        ("bytes", TopicPriorityUnit.Bytes),
        ("messages", TopicPriorityUnit.Messages));

    private readonly Option<TopicSchemaValidation?> schemaValidation = OptionOf.Choice<TopicSchemaValidation>(
        "--schema-validation",
        [],
        "Validate messages against their schema: warn marks invalid messages, and enforce rejects them. Default: off.",
        ("off", TopicSchemaValidation.Off),
        ("warn", TopicSchemaValidation.Warn),
        ("enforce", TopicSchemaValidation.Enforce));

    private readonly Option<TopicPartitioner?> partitioner = OptionOf.Choice<TopicPartitioner>(
        "--partitioner",
        [],
        "How keys map to partitions: hash ranges, or murmur2 as in Kafka's Java client. Use murmur2 if Kafka clients also produce to the "
        + "topic. Default: ranges.",
        ("ranges", TopicPartitioner.Ranges),
        ("murmur2", TopicPartitioner.Murmur2));

    private readonly Option<string?> tracing = OptionOf.Text(
        "--tracing",
        "Messages to trace (see goqueue trace): failures, a sample such as 1%, flagged (traced by the producer), or flagged+1%. Default: "
        + "failures.",
        "SAMPLING");

    private readonly Option<string[]> config = OptionOf.Texts(
        "--config", [], "Setting by name, such as retentionMs=60000 or cleanup.policy=compact.", "KEY=VALUE");

    public void AddTo(Command command)
    {
        foreach (Option option in new Option[]
        {
            retention, retentionBytes, segmentBytes, segmentAge, cleanup, maxMessageBytes, flushMode, flushInterval, replicationFactor, minInSync, unclean,
            maxAttempts, visibility, retryBackoff, retryBackoffType, deadLetter, deadLetterExpired, timestamps, timestampDifference, deduplicationWindow, priorityWeights, priorityUnit, schemaValidation, partitioner, tracing, config,
        })
        {
            command.Options.Add(option);
        }
    }

    /// <summary>What was given; everything else is null. An option wins over the same setting in --config.</summary>
    public TopicConfiguration Read(Session session)
    {
        TopicConfiguration byName = TopicSettingText.Parse(session.Get(config) ?? []);
        return new TopicConfiguration
        {
            Retention = session.Get(retention) ?? byName.Retention,
            RetentionBytes = session.Get(retentionBytes) ?? byName.RetentionBytes,
            SegmentBytes = session.Get(segmentBytes) ?? byName.SegmentBytes,
            SegmentAge = session.Get(segmentAge) ?? byName.SegmentAge,
            Cleanup = session.Get(cleanup) ?? byName.Cleanup,
            MaxMessageBytes = session.Get(maxMessageBytes) is { } bytes ? (int)Math.Min(bytes, int.MaxValue) : byName.MaxMessageBytes,
            Flush = session.Get(flushMode) ?? byName.Flush,
            FlushInterval = session.Get(flushInterval) ?? byName.FlushInterval,
            ReplicationFactor = (int?)session.Get(replicationFactor) ?? byName.ReplicationFactor,
            MinInSyncReplicas = (int?)session.Get(minInSync) ?? byName.MinInSyncReplicas,
            UncleanLeaderElection = session.Get(unclean) ?? byName.UncleanLeaderElection,
            MaxAttempts = (int?)session.Get(maxAttempts) ?? byName.MaxAttempts,
            Visibility = session.Get(visibility) ?? byName.Visibility,
            RetryBackoff = session.Get(retryBackoff) ?? byName.RetryBackoff,
            RetryBackoffType = session.Get(retryBackoffType) ?? byName.RetryBackoffType,
            DeadLetter = session.Get(deadLetter) ?? byName.DeadLetter,
            DeadLetterExpired = session.Get(deadLetterExpired) ?? byName.DeadLetterExpired,
            Timestamps = session.Get(timestamps) ?? byName.Timestamps,
            TimestampDifference = session.Get(timestampDifference) ?? byName.TimestampDifference,
            DeduplicationWindow = session.Get(deduplicationWindow) ?? byName.DeduplicationWindow,
            PriorityWeights = session.Get(priorityWeights) ?? byName.PriorityWeights,
            PriorityUnit = session.Get(priorityUnit) ?? byName.PriorityUnit,
            SchemaValidation = session.Get(schemaValidation) ?? byName.SchemaValidation,
            Partitioner = session.Get(partitioner) ?? byName.Partitioner,
            Tracing = session.Get(tracing) ?? byName.Tracing,
        };
    }
}
