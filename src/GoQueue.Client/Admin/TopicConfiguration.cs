namespace GoQueue.Client;

/// <summary>The cleanup policy of a topic.</summary>
public enum TopicCleanup
{
    /// <summary>Old segments are deleted by age and size.</summary>
    Delete,

    /// <summary>The latest message of each key is kept. A message without a value (a tombstone) removes its key.</summary>
    Compact,

    /// <summary>The topic is compacted, and old segments are also deleted by age and size.</summary>
    CompactDelete,

    /// <summary>Neither compaction nor retention removes messages.</summary>
    None,
}

/// <summary>The fsync policy of a topic, which determines when a message counts as stored.</summary>
public enum TopicFlush
{
    /// <summary>A message counts as stored after fsync. This is the default.</summary>
    Flush,

    /// <summary>
    /// A message counts as stored once it is written, and the broker calls fsync every <see cref="TopicConfiguration.FlushInterval"/>. A
    /// power failure can lose the messages of one interval.
    /// </summary>
    Interval,

    /// <summary>A message counts as stored once it is written. The operating system decides when to write it to disk.</summary>
    None,
}

/// <summary>The source of message timestamps.</summary>
public enum TopicTimestamps
{
    /// <summary>The time at which the producer created the message. This is the default.</summary>
    Create,

    /// <summary>The time at which the broker stored the message.</summary>
    Append,
}

/// <summary>How the redelivery delay of a message grows with each failure.</summary>
public enum TopicRetryBackoff
{
    /// <summary>The delay doubles: 1, 2, 4, 8 s. This is the default.</summary>
    Exponential,

    /// <summary>The delay grows by a constant amount: 1, 2, 3, 4 s.</summary>
    Linear,
}

/// <summary>When the broker frees the settled messages that only a pending message keeps on disk.</summary>
public enum TopicReleaseSettled
{
    /// <summary>Before a size limit or a storage quota rejects publishes. This is the default.</summary>
    WhenFull,

    /// <summary>As soon as retention would delete them without the pending message.</summary>
    Always,

    /// <summary>Never, so that a reader by offset sees no gap.</summary>
    Never,
}

/// <summary>The unit of priority weights.</summary>
public enum TopicPriorityUnit
{
    /// <summary>Weights are shares of bytes. This is the default.</summary>
    Bytes,

    /// <summary>Weights are shares of messages, regardless of their size.</summary>
    Messages,
}

/// <summary>How a topic maps keys to partitions.</summary>
public enum TopicPartitioner
{
    /// <summary>
    /// Each partition owns a range of key hashes. Adding partitions moves few keys and preserves their order. This is the default.
    /// </summary>
    Ranges,

    /// <summary>
    /// The partitioner of Kafka's Java client and kafkajs, for topics that those clients also write to. Adding partitions moves most keys.
    /// </summary>
    Murmur2,

    /// <summary>The default partitioner of librdkafka and the Kafka clients built on it. Adding partitions moves most keys.</summary>
    Crc32,
}

/// <summary>How a topic handles messages that do not match their schema.</summary>
public enum TopicSchemaValidation
{
    /// <summary>Messages are not validated. This is the default.</summary>
    Off,

    /// <summary>Invalid messages are stored with the header <c>goqueue-schema-mismatch</c>.</summary>
    Warn,

    /// <summary>Invalid messages are rejected with SchemaMismatch.</summary>
    Enforce,
}

/// <summary>
/// Topic settings. In a request, null means the server's default (create) or no change (alter). In a response, every property is set. The
/// server rejects values that are out of range with InvalidConfiguration.
/// </summary>
public sealed record TopicConfiguration
{
    /// <summary>How long messages are retained, in whole milliseconds. <see cref="Timeout.InfiniteTimeSpan"/> means no limit.</summary>
    public TimeSpan? Retention { get; init; }

    /// <summary>The maximum number of bytes retained per partition, or -1 for no limit.</summary>
    public long? RetentionBytes { get; init; }

    /// <summary>The size of a segment file in bytes. Retention deletes whole segments.</summary>
    public long? SegmentBytes { get; init; }

    /// <summary>The age at which a segment is rolled even if it is not full.</summary>
    public TimeSpan? SegmentAge { get; init; }

    /// <summary>The cleanup policy.</summary>
    public TopicCleanup? Cleanup { get; init; }

    /// <summary>The maximum size of a record batch in bytes. Every message is sent in a batch, whose header takes 61 bytes.</summary>
    public int? MaxMessageBytes { get; init; }

    /// <summary>The fsync policy of a topic, which determines when a message counts as stored.</summary>
    public TopicFlush? Flush { get; init; }

    /// <summary>The time between fsync calls with <see cref="TopicFlush.Interval"/>.</summary>
    public TimeSpan? FlushInterval { get; init; }

    /// <summary>
    /// The number of replicas per partition, used when replicas are assigned. The server's default is 3, or the number of nodes if there
    /// are fewer.
    /// </summary>
    public int? ReplicationFactor { get; init; }

    /// <summary>
    /// With fewer in-sync replicas than this, publishes with acks=all are rejected. The server's default is 2 with three or more replicas,
    /// otherwise 1.
    /// </summary>
    public int? MinInSyncReplicas { get; init; }

    /// <summary>Whether a replica that may lack acknowledged messages can become leader when no other replica can.</summary>
    public bool? UncleanLeaderElection { get; init; }

    /// <summary>
    /// The number of failed deliveries to a consumer group before a message is dead-lettered or discarded. Default 3; 1 to 1000.
    /// </summary>
    public int? MaxAttempts { get; init; }

    /// <summary>The lease duration (visibility timeout) for consumers that do not specify one. Default 30 s; at most 12 hours.</summary>
    public TimeSpan? Visibility { get; init; }

    /// <summary>
    /// The redelivery delay after a message's first failure. It grows with each further failure, up to one minute or this value, whichever
    /// is longer. Default 1 s.
    /// </summary>
    public TimeSpan? RetryBackoff { get; init; }

    /// <summary>How <see cref="RetryBackoff"/> grows.</summary>
    public TopicRetryBackoff? RetryBackoffType { get; init; }

    /// <summary>Whether a message that finally fails is moved to the dead-letter topic, <c>NAME.dlq</c>. Default true.</summary>
    public bool? DeadLetter { get; init; }

    /// <summary>
    /// Whether messages whose TTL expires before delivery to a group are also dead-lettered. Default false: they are dropped.
    /// </summary>
    public bool? DeadLetterExpired { get; init; }

    /// <summary>The source of message timestamps.</summary>
    public TopicTimestamps? Timestamps { get; init; }

    /// <summary>
    /// The maximum difference between a producer's timestamp and the server's clock. Messages that exceed it are rejected. The default,
    /// <see cref="Timeout.InfiniteTimeSpan"/>, means no limit.
    /// </summary>
    public TimeSpan? TimestampDifference { get; init; }

    /// <summary>
    /// How long message ids (<see cref="ProducerMessage.MessageId"/>) are remembered to detect duplicates. Default 10 minutes; at most 30
    /// days. Zero disables deduplication.
    /// </summary>
    public TimeSpan? DeduplicationWindow { get; init; }

    /// <summary>
    /// How queues divide deliveries among priorities when there is a backlog. Either five weights from 1 to 1000 for critical, high,
    /// normal, low and background (default <c>50/25/15/7/3</c>), or <c>strict</c> to always deliver the highest priority first.
    /// </summary>
    public string? PriorityWeights { get; init; }

    /// <summary>The unit of <see cref="PriorityWeights"/>.</summary>
    public TopicPriorityUnit? PriorityUnit { get; init; }

    /// <summary>Whether messages are validated against the schema that they reference.</summary>
    public TopicSchemaValidation? SchemaValidation { get; init; }

    /// <summary>
    /// The subject under which <see cref="SchemaValidation"/> requires a message's schema to be registered: <c>any</c> (the default),
    /// <c>topic-name</c> (<c>TOPIC-value</c>), <c>record-name</c>, <c>topic-record-name</c>, or <c>subject:NAME</c>.
    /// </summary>
    public string? SchemaSubject { get; init; }

    /// <summary>How keys map to partitions.</summary>
    public TopicPartitioner? Partitioner { get; init; }

    /// <summary>
    /// Which messages are traced (see <see cref="GoQueueClient.Traces"/>): <c>failures</c> (the default), a sample such as <c>1%</c>,
    /// <c>flagged</c> (messages that their producer traces), or <c>flagged+1%</c>. Failures are always traced.
    /// </summary>
    public string? Tracing { get; init; }

    /// <summary>
    /// How long a tombstone is kept after compaction first processes it. Default: 1 day.
    /// <see cref="Timeout.InfiniteTimeSpan"/> means no limit.
    /// </summary>
    public TimeSpan? DeleteRetention { get; init; }

    /// <summary>
    /// Minimum age of a message before compaction processes it. Default: zero.
    /// <see cref="Timeout.InfiniteTimeSpan"/> means no limit.
    /// </summary>
    public TimeSpan? MinCompactionLag { get; init; }

    /// <summary>
    /// Age of an uncompacted message that triggers compaction at any dirty ratio. Default: no limit.
    /// <see cref="Timeout.InfiniteTimeSpan"/> means no limit.
    /// </summary>
    public TimeSpan? MaxCompactionLag { get; init; }

    /// <summary>
    /// How far a producer's timestamp may be in the past. Default: no limit.
    /// <see cref="Timeout.InfiniteTimeSpan"/> means no limit.
    /// </summary>
    public TimeSpan? TimestampBeforeMax { get; init; }

    /// <summary>
    /// How far a producer's timestamp may be in the future. Default: no limit.
    /// <see cref="Timeout.InfiniteTimeSpan"/> means no limit.
    /// </summary>
    public TimeSpan? TimestampAfterMax { get; init; }

    /// <summary>Uncompacted fraction of the closed segments that triggers compaction, 0 to 1. Default 0.5.</summary>
    public double? MinCleanableDirtyRatio { get; init; }

    /// <summary>Kafka topic configs that are stored without effect: none, or NAME=VALUE pairs separated by semicolons.</summary>
    public string? KafkaHints { get; init; }

    /// <summary>
    /// Whether retention keeps messages until every group has settled them. At the size limit, publishes then fail with QuotaExceeded.
    /// Default false.
    /// </summary>
    public bool? KeepUnsettled { get; init; }

    /// <summary>
    /// Deletes messages this long after every group has settled them, if a group is declared with the topic. Default
    /// <see cref="Timeout.InfiniteTimeSpan"/>: never.
    /// </summary>
    public TimeSpan? DeleteSettledAfter { get; init; }

    /// <summary>Uploads the topic to the object store and evicts it from local disks. Cannot be turned off again. Default false.</summary>
    public bool? Tiered { get; init; }

    /// <summary>
    /// How long a tiered topic keeps uploaded segments on local disks; <see cref="Timeout.InfiniteTimeSpan"/> for no limit. Default 1 day.
    /// </summary>
    public TimeSpan? LocalRetention { get; init; }

    /// <summary>The local size per partition above which a tiered topic evicts uploaded segments. Default -1: no limit.</summary>
    public long? LocalRetentionBytes { get; init; }

    /// <summary>How long the id, outcome and result of a job are kept after the job has ended. Default zero: no job history.</summary>
    public TimeSpan? JobHistory { get; init; }

    /// <summary>When the settled messages behind a pending one are freed. Default <see cref="TopicReleaseSettled.WhenFull"/>.</summary>
    public TopicReleaseSettled? ReleaseSettled { get; init; }
}
