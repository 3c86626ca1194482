using System.ComponentModel;
using System.Text.Json.Serialization;
using GoQueue.Server.Security;

namespace GoQueue.Server.Api.Topics;

/// <summary>The settings of a topic. An absent field uses the default on creation and stays unchanged on update.</summary>
internal record TopicSettingsBody
{
    [Description("Retention time in hours; fractions are allowed, and -1 retains messages forever. Default 168.")]
    public double? RetentionHours { get; init; }

    [Description("Retention time in milliseconds; at least 1000, or -1.")]
    public long? RetentionMs { get; init; }

    [Description("Approximate retention size per partition in bytes; at least 1048576, or -1 for no limit. Default -1.")]
    public long? RetentionBytes { get; init; }

    [Description("A segment is rolled at this size; 1048576 to 1073741824. Default 67108864.")]
    public long? SegmentBytes { get; init; }

    [Description("A segment is rolled at this age, in milliseconds. Default 7 days.")]
    public long? SegmentMs { get; init; }

    [Description(
        "delete (old segments are deleted), compact (the latest message of each key is retained), compact-delete (both) or none. "
            + "Default delete."
    )]
    public string? CleanupPolicy { get; init; }

    [Description("Maximum size of a record batch in bytes; 1024 to 67108864. Default 1048576.")]
    public int? MaxMessageBytes { get; init; }

    [Description("flush (fsync before a publish is acknowledged), interval or none. Default flush.")]
    public string? FlushMode { get; init; }

    [Description("Flush interval in milliseconds for flushMode interval; 10 to 60000. Default 1000.")]
    public long? FlushIntervalMs { get; init; }

    [Description(
        "Replicas of each partition, 1 to 8; applied when partitions are placed. Default 3, or the number of nodes if that is lower."
    )]
    public int? ReplicationFactor { get; init; }

    [Description(
        "Publishing with acks=all is rejected if fewer replicas are in sync; 1 to replicationFactor. Default 2 with three or more "
            + "replicas, otherwise 1."
    )]
    public int? MinInSyncReplicas { get; init; }

    [Description(
        "Whether a replica that may lack acknowledged messages can become the leader if no other replica is available. Default false."
    )]
    public bool? UncleanLeaderElection { get; init; }

    [Description("Maximum failed deliveries to a group before a message is dead-lettered, 1 to 1000. Default 3.")]
    public int? MaxAttempts { get; init; }

    [Description("Default visibility timeout (lease duration) of a polled message in milliseconds; 1 to 43200000. Default 30000.")]
    public int? VisibilityMs { get; init; }

    [Description(
        "Retry backoff after the first failure, in milliseconds; 0 to 43200000. It grows with each further failure, up to one minute "
            + "or this value, whichever is longer. Default 1000."
    )]
    public int? RetryBackoffMs { get; init; }

    [Description("How the backoff grows: exponential (1, 2, 4, 8 s) or linear (1, 2, 3, 4 s). Default exponential.")]
    public string? RetryBackoffType { get; init; }

    [Description(
        "Whether rejected messages and messages that exhaust their attempts are stored in the dead-letter topic, which has the topic's "
            + "name with the suffix .dlq. Default true."
    )]
    public bool? DeadLetter { get; init; }

    [Description(
        "Whether messages whose goqueue-ttl-ms expires before delivery to a group are also dead-lettered. Default false: they are "
            + "dropped."
    )]
    public bool? DeadLetterExpired { get; init; }

    [Description(
        "Source of message timestamps: create (the producer's clock) or append (the server's clock when the message is stored). "
            + "Default create."
    )]
    public string? TimestampType { get; init; }

    [Description(
        "Maximum difference between a producer's timestamp and the server's clock, in milliseconds; other messages are rejected. At "
            + "least 1000, or -1 for no limit. Default -1."
    )]
    public long? TimestampDifferenceMs { get; init; }

    [Description(
        "How long message ids are retained for deduplication: a number with ms, s, m, h or d, such as 24h. At most 30d; 0 disables "
            + "deduplication. Default 10m."
    )]
    public string? DeduplicationWindow { get; init; }

    [Description("The deduplication window in milliseconds.")]
    public long? DeduplicationWindowMs { get; init; }

    [Description(
        "How queues share deliveries among priorities when there is a backlog: weights of 1 to 1000 for critical, high, normal, low "
            + "and background, or strict. Default 50/25/15/7/3."
    )]
    public string? PriorityWeights { get; init; }

    [Description("Unit of the priority weights: bytes or messages. Default bytes.")]
    public string? PriorityUnit { get; init; }

    [Description(
        "Whether messages are validated against the schema that they specify: off, warn (invalid messages are marked) or enforce "
            + "(invalid messages are rejected). Default off."
    )]
    public string? SchemaValidation { get; init; }

    [Description(
        "Subject under which the schema of a validated message must be registered: any, topic-name (TOPIC-value), record-name, "
            + "topic-record-name, or subject:NAME. Default any."
    )]
    public string? SchemaSubject { get; init; }

    [Description(
        "How keys map to partitions: ranges (hash ranges; adding partitions moves few keys), murmur2 (as in Kafka's Java client and "
            + "kafkajs) or crc32 (as in librdkafka). Default ranges."
    )]
    public string? Partitioner { get; init; }

    [Description(
        "Which messages are traced, for GET /v1/traces: failures, a percentage such as 1%, flagged (messages that the producer "
            + "traces), or flagged+1%. Default failures."
    )]
    public string? Tracing { get; init; }

    [Description("How long a tombstone is kept after compaction first processes it, in milliseconds; -1 for no limit. Default 1 day.")]
    public long? DeleteRetentionMs { get; init; }

    [Description("Minimum age of a message before compaction processes it, in milliseconds; -1 for no limit. Default 0.")]
    public long? MinCompactionLagMs { get; init; }

    [Description(
        "Age of an uncompacted message that triggers compaction at any dirty ratio, in milliseconds; -1 for no limit. Default -1."
    )]
    public long? MaxCompactionLagMs { get; init; }

    [Description("How far a producer's timestamp may be in the past, in milliseconds; -1 for no limit. Default -1.")]
    public long? TimestampBeforeMaxMs { get; init; }

    [Description("How far a producer's timestamp may be in the future, in milliseconds; -1 for no limit. Default -1.")]
    public long? TimestampAfterMaxMs { get; init; }

    [Description("Uncompacted fraction of the closed segments that triggers compaction, 0 to 1. Default 0.5.")]
    public double? MinCleanableDirtyRatio { get; init; }

    [Description("Kafka topic configs that are stored without effect: none, or NAME=VALUE pairs separated by semicolons. Default none.")]
    public string? KafkaHints { get; init; }

    [Description(
        "Whether retention keeps messages until every group has settled them. At retentionBytes, publishes then fail. Default false."
    )]
    public bool? KeepUnsettled { get; init; }

    [Description("Deletes messages this long after every group has settled them, if a group is declared; -1 for never. Default -1.")]
    public long? DeleteSettledAfterMs { get; init; }

    [Description("When the settled messages behind a pending one are freed: when-full, always or never. Default when-full.")]
    public string? ReleaseSettled { get; init; }

    [Description("How long the id, outcome and result of a job are kept after the job has ended; 0 for no job history. Default 0.")]
    public long? JobHistoryMs { get; init; }

    [Description("Uploads the topic to the object store and evicts it from local disks. Cannot be turned off again. Default false.")]
    public bool? Tiered { get; init; }

    [Description("How long a tiered topic keeps uploaded segments on local disks; -1 for no limit. Default one day.")]
    public long? LocalRetentionMs { get; init; }

    [Description("The local size per partition above which a tiered topic evicts uploaded segments; -1 for no limit. Default -1.")]
    public long? LocalRetentionBytes { get; init; }
}

/// <summary>Body of POST /v1/topics. Settings can be in <c>settings</c> or at the top level.</summary>
[NamesTopic]
internal sealed record CreateTopicBody : TopicSettingsBody
{
    [Description("1 to 249 of A-Z a-z 0-9 . _ - and not . or ..; two topic names cannot differ only in case.")]
    [JsonRequired]
    public required string Name { get; init; }

    [Description("1 to 10000. Default 3.")]
    public int? Partitions { get; init; }

    public TopicSettingsBody? Settings { get; init; }
}

/// <summary>Body of POST /v1/topics/{topic}/partitions.</summary>
internal sealed record AddPartitionsBody
{
    [Description("The new total number of partitions; more than the current number and at most 10000.")]
    [JsonRequired]
    public required int Total { get; init; }

    [Description("Fail (412) unless the topic still has this version. Equivalent to the header If-Match.")]
    public long? ExpectedVersion { get; init; }
}

/// <summary>Body of PATCH /v1/topics/{topic}.</summary>
internal sealed record AlterTopicBody : TopicSettingsBody
{
    public TopicSettingsBody? Settings { get; init; }

    [Description("Names of the settings to reset to their defaults.")]
    public IReadOnlyList<string>? Unset { get; init; }

    [Description("Fail (412) unless the topic still has this version. Equivalent to the header If-Match.")]
    public long? ExpectedVersion { get; init; }
}
