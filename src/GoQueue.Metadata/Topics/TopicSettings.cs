using GoQueue.Core;

namespace GoQueue.Metadata.Topics;

/// <summary>Per-topic configuration. Every setting can change while the topic is in use.</summary>
public sealed record TopicSettings
{
    /// <summary>The maximum replication factor. A partition may have twice as many replicas during a reassignment.</summary>
    public const int MaxReplicationFactor = PartitionImage.MaxReplicas / 2;

    /// <summary>
    /// The upper bound for <see cref="MaxMessageBytes"/>. Every transport (peer frames, forwarding, gRPC) can carry a batch of this size.
    /// </summary>
    public const int LargestMessageBytes = 64 << 20;

    /// <summary>The maximum lease or retry backoff: 12 hours, in ms.</summary>
    public const int LongestLeaseMillis = 12 * 60 * 60 * 1000;

    /// <summary>The maximum deduplication window: 30 days, in ms.</summary>
    public const long LongestDeduplicationMillis = 30L * 24 * 60 * 60 * 1000;

    public static readonly TopicSettings Default = new();

    /// <summary>The minimum time to keep records, in ms; -1 for unlimited. Default 7 days; at least 1 s.</summary>
    public long RetentionMillis { get; init; } = 7L * 24 * 60 * 60 * 1000;

    /// <summary>The approximate maximum size per partition; -1 for unlimited. Default -1; at least 1 MiB.</summary>
    public long RetentionBytes { get; init; } = -1;

    /// <summary>A segment is closed when it would grow beyond this. Default 64 MiB; 1 MiB to 1 GiB.</summary>
    public long SegmentBytes { get; init; } = 64L << 20;

    /// <summary>A segment is closed when its first record is this old, ms. Default 7 days; at least 1 s.</summary>
    public long SegmentMillis { get; init; } = 7L * 24 * 60 * 60 * 1000;

    public CleanupPolicy CleanupPolicy { get; init; } = CleanupPolicy.Delete;

    /// <summary>Largest record batch, bytes. Default 1 MiB; 1 KiB to 64 MiB.</summary>
    public int MaxMessageBytes { get; init; } = 1 << 20;

    public TopicFlushMode FlushMode { get; init; } = TopicFlushMode.Flush;

    /// <summary>Used with <see cref="TopicFlushMode.Interval"/>, ms. Default 1000; 10 to 60000.</summary>
    public long FlushIntervalMillis { get; init; } = 1000;

    /// <summary>
    /// The target number of replicas per partition, 1 to <see cref="MaxReplicationFactor"/>. A partition with fewer counts as
    /// under-replicated.
    /// </summary>
    public int ReplicationFactor { get; init; } = 1;

    /// <summary>
    /// The minimum ISR size, from 1 to the replica count. Below it, nothing is committed and acks=all is rejected (R2). A change clears
    /// every ELR (L4). A new topic defaults to 2 with three or more replicas, and otherwise to 1.
    /// </summary>
    public int MinInSyncReplicas { get; init; } = 1;

    /// <summary>
    /// The minimum that the controller sets once every partition has that many in-sync replicas; 0 if none is pending. It is not a
    /// user setting (see <see cref="Policy.ReplicationPolicy"/>).
    /// </summary>
    internal int PendingMinInSyncReplicas { get; init; }

    /// <summary>Whether a replica that may lack acknowledged records may lead when no other can (L5). Default no.</summary>
    public bool UncleanLeaderElection { get; init; }

    /// <summary>
    /// The number of failed deliveries to one group after which a message is dead-lettered or dropped. Default 3; 1 to 1000.
    /// </summary>
    public int MaxAttempts { get; init; } = 3;

    /// <summary>
    /// The visibility timeout in ms: the lease duration unless a poll overrides it. Default 30,000; 1 to <see cref="LongestLeaseMillis"/>.
    /// </summary>
    public int VisibilityMillis { get; init; } = 30_000;

    /// <summary>
    /// The backoff after a message's first failure, in ms. It grows with each further failure, up to a minute. Default 1000; 0 to
    /// <see cref="LongestLeaseMillis"/>.
    /// </summary>
    public int RetryBackoffMillis { get; init; } = 1000;

    public RetryBackoffType RetryBackoffType { get; init; } = RetryBackoffType.Exponential;

    /// <summary>Whether the replication factor is the default of a cluster with fewer than three nodes, and so grows with it.</summary>
    internal bool HasDefaultFactor { get; init; }

    /// <summary>Whether this dead-letter topic follows the retention of its source. Setting its retention clears the flag.</summary>
    internal bool InheritsRetention { get; init; }

    /// <summary>Whether a message that has finally failed is moved to the dead-letter topic. Default true.</summary>
    public bool DeadLetter { get; init; } = true;

    /// <summary>
    /// Whether messages whose TTL expires before a group receives them are also dead-lettered. Default false, because they are normally
    /// obsolete.
    /// </summary>
    public bool DeadLetterExpired { get; init; }

    /// <summary>The source of message timestamps. Retention always uses the arrival time.</summary>
    public TimestampType TimestampType { get; init; } = TimestampType.Create;

    /// <summary>
    /// The maximum difference between a producer's timestamp and the leader's clock, in ms; at least 1 s. Messages outside it are rejected.
    /// The default, -1, accepts any timestamp, so that historical data can be published.
    /// </summary>
    public long TimestampDifferenceMillis { get; init; } = -1;

    /// <summary>
    /// How long message ids are remembered for deduplication, in ms: 0 to disable, or 1 s to <see cref="LongestDeduplicationMillis"/>. The
    /// default of 10 minutes outlasts client retries. Messages without an id cost nothing.
    /// </summary>
    public long DeduplicationWindowMillis { get; init; } = 10 * 60 * 1000;

    /// <summary>How queues divide deliveries among priorities. Default 50/25/15/7/3.</summary>
    public LaneWeights PriorityWeights { get; init; } = LaneWeights.Default;

    /// <summary>The unit that the priority weights apply to.</summary>
    public PriorityUnit PriorityUnit { get; init; } = PriorityUnit.Bytes;

    /// <summary>Whether messages are validated against a registered schema. Default off.</summary>
    public SchemaValidation SchemaValidation { get; init; } = SchemaValidation.Off;

    /// <summary>The subject under which the schema of a validated message must be registered. Default: any.</summary>
    public SchemaSubject SchemaSubject { get; init; }

    /// <summary>How keys map to partitions. Default: by hash range.</summary>
    public Partitioner Partitioner { get; init; } = Partitioner.Ranges;

    /// <summary>Which messages are traced. Default: those that fail.</summary>
    public TraceSampling Tracing { get; init; } = TraceSampling.Failures;

    /// <summary>How long a tombstone is kept after compaction first processes it, in ms; -1 for unlimited.</summary>
    public long DeleteRetentionMillis { get; init; } = 24L * 60 * 60 * 1000;

    /// <summary>Minimum age of a message before compaction processes it, in ms; -1 for unlimited.</summary>
    public long MinCompactionLagMillis { get; init; }

    /// <summary>Age of an uncompacted message that triggers compaction at any dirty ratio, in ms; -1 for unlimited.</summary>
    public long MaxCompactionLagMillis { get; init; } = -1;

    /// <summary>How far a producer's timestamp may be in the past, in ms; -1 for unlimited.</summary>
    public long TimestampBeforeMaxMillis { get; init; } = -1;

    /// <summary>How far a producer's timestamp may be in the future, in ms; -1 for unlimited.</summary>
    public long TimestampAfterMaxMillis { get; init; } = -1;

    /// <summary>Uncompacted fraction of the closed segments that triggers compaction, 0 to 1.</summary>
    public double MinCleanableDirtyRatio { get; init; } = 0.5;

    /// <summary>Kafka topic configs that are stored without effect.</summary>
    public KafkaHints KafkaHints { get; init; }

    /// <summary>Whether retention keeps messages until every group has settled them. A full partition then rejects publishes.</summary>
    public bool KeepUnsettled { get; init; }

    /// <summary>Deletes messages this long after every group has settled them, in ms; -1 for never. Requires a declared group.</summary>
    public long DeleteSettledAfterMillis { get; init; } = -1;

    /// <summary>How long the id, outcome and result of an ended job are kept. Default 0, for no history. Requires format level 4.</summary>
    public long JobHistoryMillis { get; init; }

    /// <summary>Whether the leader uploads the log to the object store, so that replicas can evict it from their disks.</summary>
    public bool Tiered { get; init; }

    /// <summary>How long a tiered topic keeps uploaded segments on local disks, in ms; negative for no limit. Default one day.</summary>
    public long LocalRetentionMillis { get; init; } = 24L * 60 * 60 * 1000;

    /// <summary>The local size per partition above which a tiered topic evicts uploaded segments; negative for no limit.</summary>
    public long LocalRetentionBytes { get; init; } = -1;

    /// <summary>When the settled messages behind a pending one are freed. Any value but the default requires format level 6.</summary>
    public ReleaseSettled ReleaseSettled { get; init; }

    /// <summary>Whether this is the log of the SNS topic with the same name. It is not a user setting. Requires format level 6.</summary>
    internal bool IsSnsLog { get; init; }

    /// <summary>Like <see cref="Validate"/>, with Kafka's wider bounds for retention, segments and the message size.</summary>
    public Error? ValidateStored() => Validate(this);

    /// <summary>Returns null if all settings are in range, or else an error that lists every invalid setting.</summary>
    /// <param name="stored">
    /// A value that is the same here only has to be within Kafka's bounds. A native client can therefore change the other settings of a
    /// topic that a Kafka client configured.
    /// </param>
    public Error? Validate(TopicSettings? stored = null)
    {
        List<string> wrong = [];
        long minRetention = RetentionMillis == stored?.RetentionMillis ? 0 : 1000;
        long minRetentionBytes = RetentionBytes == stored?.RetentionBytes ? 0 : 1 << 20;
        long maxSegmentBytes = SegmentBytes == stored?.SegmentBytes ? int.MaxValue : 1 << 30;
        long minSegmentMillis = SegmentMillis == stored?.SegmentMillis ? 1 : 1000;
        long minMessageBytes = MaxMessageBytes == stored?.MaxMessageBytes ? 0 : 1 << 10;
        Report(
            RetentionMillis == -1 || RetentionMillis >= minRetention
                ? null
                : $"retention of {RetentionMillis} ms: use -1 or at least {minRetention}"
        );
        Report(
            RetentionBytes == -1 || RetentionBytes >= minRetentionBytes
                ? null
                : $"retention of {RetentionBytes} bytes: use -1 or at least {minRetentionBytes}"
        );
        Report(
            SegmentBytes >= 1 << 20 && SegmentBytes <= maxSegmentBytes
                ? null
                : $"segments of {SegmentBytes} bytes: use {1 << 20} to {maxSegmentBytes}"
        );
        Report(SegmentMillis >= minSegmentMillis ? null : $"segments of {SegmentMillis} ms: use at least {minSegmentMillis}");
        Report(
            MaxMessageBytes >= minMessageBytes && MaxMessageBytes <= LargestMessageBytes
                ? null
                : $"messages of {MaxMessageBytes} bytes: use {minMessageBytes} to {LargestMessageBytes}"
        );
        Report(FlushIntervalMillis is >= 10 and <= 60_000 ? null : $"a flush interval of {FlushIntervalMillis} ms: use 10 to 60000");
        Report(Enum.IsDefined(CleanupPolicy) ? null : $"cleanup policy {CleanupPolicy}: use delete, compact, compact-delete or none");
        Report(Enum.IsDefined(FlushMode) ? null : $"flush mode {FlushMode}: use flush, interval or none");
        Report(
            ReplicationFactor is >= 1 and <= MaxReplicationFactor
                ? null
                : $"a replication factor of {ReplicationFactor}: use 1 to {MaxReplicationFactor}"
        );
        Report(
            MinInSyncReplicas >= 1 && MinInSyncReplicas <= ReplicationFactor
                ? null
                : $"a minimum of {MinInSyncReplicas} in-sync replicas: use 1 to the replication factor, {ReplicationFactor}"
        );
        Report(
            PendingMinInSyncReplicas <= Math.Max(0, ReplicationFactor) ? null : "a pending minimum ISR size above the replication factor"
        );
        Report(MaxAttempts is >= 1 and <= 1000 ? null : $"a maximum of {MaxAttempts} attempts: use 1 to 1000");
        Report(
            VisibilityMillis is >= 1 and <= LongestLeaseMillis
                ? null
                : $"a visibility timeout of {VisibilityMillis} ms: use 1 to {LongestLeaseMillis}"
        );
        Report(
            RetryBackoffMillis is >= 0 and <= LongestLeaseMillis
                ? null
                : $"a retry backoff of {RetryBackoffMillis} ms: use 0 to {LongestLeaseMillis}"
        );
        Report(Enum.IsDefined(RetryBackoffType) ? null : $"retry backoff type {RetryBackoffType}: use exponential or linear");
        Report(Enum.IsDefined(TimestampType) ? null : $"timestamp type {TimestampType}: use create or append");
        Report(
            TimestampDifferenceMillis is -1 or >= 1000
                ? null
                : $"a timestamp difference of {TimestampDifferenceMillis} ms: use -1 or at least 1000"
        );
        Report(
            DeduplicationWindowMillis is 0 or (>= 1000 and <= LongestDeduplicationMillis)
                ? null
                : $"a deduplication window of {DeduplicationWindowMillis} ms: use 1000 (1s) to {LongestDeduplicationMillis} (30d), or 0 for none"
        );
        Report(PriorityWeights.IsValid ? null : $"priority weights {PriorityWeights}: {LaneWeights.Expected}");
        Report(Enum.IsDefined(PriorityUnit) ? null : $"priority unit {PriorityUnit}: use bytes or messages");
        Report(Enum.IsDefined(SchemaValidation) ? null : $"schema validation {SchemaValidation}: use off, warn or enforce");
        Report(SchemaSubject.IsValid ? null : $"schema subject {SchemaSubject}: {SchemaSubject.Expected}");
        Report(Enum.IsDefined(Partitioner) ? null : $"partitioner {Partitioner}: use ranges, murmur2 or crc32");
        Report(Tracing.IsValid ? null : $"tracing of {Tracing}: {TraceSampling.Expected}");
        Report(
            MaxMessageBytes <= SegmentBytes || (MaxMessageBytes, SegmentBytes) == (stored?.MaxMessageBytes, stored?.SegmentBytes)
                ? null
                : $"messages of {MaxMessageBytes} bytes do not fit into segments of {SegmentBytes}"
        );
        Report(DeleteRetentionMillis >= -1 ? null : $"tombstone retention of {DeleteRetentionMillis} ms: use -1 or at least 0");
        Report(MinCompactionLagMillis >= -1 ? null : $"a minimum compaction lag of {MinCompactionLagMillis} ms: use -1 or at least 0");
        Report(
            MaxCompactionLagMillis is -1 or >= 1 ? null : $"a maximum compaction lag of {MaxCompactionLagMillis} ms: use -1 or at least 1"
        );
        Report(
            MaxCompactionLagMillis < 0 || (MinCompactionLagMillis != -1 && MinCompactionLagMillis <= MaxCompactionLagMillis)
                ? null
                : $"the minimum compaction lag exceeds the maximum of {MaxCompactionLagMillis} ms"
        );
        Report(
            TimestampBeforeMaxMillis >= -1 ? null : $"a limit of {TimestampBeforeMaxMillis} ms for past timestamps: use -1 or at least 0"
        );
        Report(
            TimestampAfterMaxMillis >= -1 ? null : $"a limit of {TimestampAfterMaxMillis} ms for future timestamps: use -1 or at least 0"
        );
        Report(MinCleanableDirtyRatio is >= 0 and <= 1 ? null : $"a dirty ratio of {MinCleanableDirtyRatio}: use 0 to 1");
        Report(
            DeleteSettledAfterMillis >= -1 ? null : $"deleting settled messages after {DeleteSettledAfterMillis} ms: use -1 or at least 0"
        );

        Report(Enum.IsDefined(ReleaseSettled) ? null : $"releasing settled messages {ReleaseSettled}: use when-full, always or never");
        // In Kafka, -2 means "as the total retention", which has the same effect as -1.
        Report(LocalRetentionMillis >= -2 ? null : $"local retention of {LocalRetentionMillis} ms: use -1 or at least 0");
        Report(LocalRetentionBytes >= -2 ? null : $"local retention of {LocalRetentionBytes} bytes: use -1 or at least 0");
        Report(
            JobHistoryMillis is >= 0 and <= 3660 * TimeSpan.MillisecondsPerDay
                ? null
                : $"a job history of {JobHistoryMillis} ms: use 0 for none, or up to 3660 days"
        );
        Report(JobHistoryMillis > 0 && CleanupPolicy.Compacts() ? "a compacted topic cannot have a job history" : null);
        Report(Tiered && CleanupPolicy.Compacts() ? "a topic cannot be both tiered and compacted" : null);
        Report(
            Tiered && KafkaHints.ValueOf(KafkaHint.RemoteCopyDisabled) == "true"
                ? "the uploads of a tiered topic cannot be disabled with remote.log.copy.disable"
                : null
        );
        Report(KafkaHints.IsValid ? null : $"the Kafka tuning hints exceed {KafkaHints.MaxLength} characters");
        return wrong.Count == 0 ? null : new Error(ErrorCode.InvalidConfiguration, string.Join("; ", wrong));

        // Callers pass null for a valid value, so that valid settings format no messages.
        void Report(string? problem)
        {
            if (problem is not null)
            {
                wrong.Add(problem);
            }
        }
    }
}
