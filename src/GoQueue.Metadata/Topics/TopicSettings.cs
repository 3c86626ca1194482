using GoQueue.Core;

namespace GoQueue.Metadata.Topics;

/// <summary>Per-topic configuration. Every setting can change while the topic is in use.</summary>
public sealed record TopicSettings
{
    /// <summary>Twice so many fit a partition while it is reassigned.</summary>
    public const int MaxReplicationFactor = PartitionImage.MaxReplicas / 2;

    /// <summary>Most that <see cref="MaxMessageBytes"/> may be. Whatever carries batches (peer frames, forwarding, gRPC) has room for one of these.</summary>
    public const int LargestMessageBytes = 64 << 20;

    /// <summary>Longest that a message may be leased, or rest after a failure: 12 hours, ms.</summary>
    public const int LongestLeaseMillis = 12 * 60 * 60 * 1000;

    /// <summary>Longest that message ids may be remembered: 30 days, ms.</summary>
    public const long LongestDeduplicationMillis = 30L * 24 * 60 * 60 * 1000;

    public static readonly TopicSettings Default = new();

    /// <summary>Keep records at least this long, ms; -1 for ever. Default 7 days. At least 1 s.</summary>
    public long RetentionMillis { get; init; } = 7L * 24 * 60 * 60 * 1000;

    /// <summary>Keep at most about this much per partition; -1 no limit. Default -1. At least 1 MiB.</summary>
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
    /// Replicas that each partition is meant to have; 1 to <see cref="MaxReplicationFactor"/>. Used when partitions are placed: a change takes effect
    /// with the next reassignment. Default here 1, as in data of version 1; a new topic gets min(3, nodes) unless told otherwise.
    /// </summary>
    public int ReplicationFactor { get; init; } = 1;

    /// <summary>
    /// In-sync replicas below which nothing is committed and acks=all is refused (R2); 1 to the replicas there are. A change clears every ELR (L4).
    /// A new topic gets 2 with three replicas or more, else 1.
    /// </summary>
    public int MinInSyncReplicas { get; init; } = 1;

    /// <summary>Whether a replica that may lack acknowledged records may lead when no other can (L5). Default no.</summary>
    public bool UncleanLeaderElection { get; init; }

    /// <summary>Deliveries to one group that may fail before a message is given up. Default 3; 1 to 1000.</summary>
    public int MaxAttempts { get; init; } = 3;

    /// <summary>How long a polled message is leased unless the poll says otherwise, ms. Default 30,000; 1 to <see cref="LongestLeaseMillis"/>.</summary>
    public int VisibilityMillis { get; init; } = 30_000;

    /// <summary>Rest of a message after its first failure, ms; grows with each further one, up to a minute. Default 1000; 0 to <see cref="LongestLeaseMillis"/>.</summary>
    public int RetryBackoffMillis { get; init; } = 1000;

    public RetryBackoffType RetryBackoffType { get; init; } = RetryBackoffType.Exponential;

    /// <summary>Whether a message that is given up is kept in the dead-letter topic. Default yes.</summary>
    public bool DeadLetter { get; init; } = true;

    /// <summary>Whether that is also done with messages that outlived their time to live before a group got them. Default no: nobody wants them any more.</summary>
    public bool DeadLetterExpired { get; init; }

    /// <summary>Whose clock the timestamps of messages come from. Retention goes by arrival either way.</summary>
    public TimestampType TimestampType { get; init; } = TimestampType.Create;

    /// <summary>
    /// How far the timestamps that producers give may be from the leader's clock, before or after, ms; others are refused. -1 for any, the default: data of long ago may be
    /// published. At least 1 s.
    /// </summary>
    public long TimestampDifferenceMillis { get; init; } = -1;

    /// <summary>
    /// How long the ids of messages are remembered, so that repeats are recognised, ms. 0 for not at all; else 1 s to <see cref="LongestDeduplicationMillis"/>. Default 10 minutes: longer than clients
    /// repeat a request, and nothing for messages without an id.
    /// </summary>
    public long DeduplicationWindowMillis { get; init; } = 10 * 60 * 1000;

    /// <summary>How queues share deliveries out between priorities. Default 50/25/15/7/3.</summary>
    public LaneWeights PriorityWeights { get; init; } = LaneWeights.Default;

    /// <summary>What those weights are shares of.</summary>
    public PriorityUnit PriorityUnit { get; init; } = PriorityUnit.Bytes;

    /// <summary>Whether messages have to fit a schema of the registry. Default no.</summary>
    public SchemaValidation SchemaValidation { get; init; } = SchemaValidation.Off;

    /// <summary>The subject under which the schema of a validated message must be registered. Default: any.</summary>
    public SchemaSubject SchemaSubject { get; init; }

    /// <summary>How keys are placed. Default: by ranges of hashes.</summary>
    public Partitioner Partitioner { get; init; } = Partitioner.Ranges;

    /// <summary>The messages whose life is recorded. Default: those that fail.</summary>
    public TraceSampling Tracing { get; init; } = TraceSampling.Failures;

    /// <summary>Null when every setting is inside its bounds, else the refusal, which names all offenders.</summary>
    public Error? Validate()
    {
        List<string> wrong = [];
        Check(RetentionMillis is -1 or >= 1000, $"retention of {RetentionMillis} ms: use -1 or at least 1000");
        Check(RetentionBytes is -1 or >= 1 << 20, $"retention of {RetentionBytes} bytes: use -1 or at least {1 << 20}");
        Check(SegmentBytes is >= 1 << 20 and <= 1 << 30, $"segments of {SegmentBytes} bytes: use {1 << 20} to {1 << 30}");
        Check(SegmentMillis >= 1000, $"segments of {SegmentMillis} ms: use at least 1000");
        Check(MaxMessageBytes is >= 1 << 10 and <= LargestMessageBytes, $"messages of {MaxMessageBytes} bytes: use {1 << 10} to {LargestMessageBytes}");
        Check(FlushIntervalMillis is >= 10 and <= 60_000, $"a flush interval of {FlushIntervalMillis} ms: use 10 to 60000");
        Check(Enum.IsDefined(CleanupPolicy), $"cleanup policy {CleanupPolicy}: use delete or compact");
        Check(Enum.IsDefined(FlushMode), $"flush mode {FlushMode}: use flush, interval or none");
        Check(ReplicationFactor is >= 1 and <= MaxReplicationFactor, $"a replication factor of {ReplicationFactor}: use 1 to {MaxReplicationFactor}");
        Check(MinInSyncReplicas >= 1 && MinInSyncReplicas <= ReplicationFactor,
            $"a minimum of {MinInSyncReplicas} in-sync replicas: use 1 to the replication factor, {ReplicationFactor}");
        Check(MaxAttempts is >= 1 and <= 1000, $"a maximum of {MaxAttempts} attempts: use 1 to 1000");
        Check(VisibilityMillis is >= 1 and <= LongestLeaseMillis,
            $"a visibility timeout of {VisibilityMillis} ms: use 1 to {LongestLeaseMillis}");
        Check(RetryBackoffMillis is >= 0 and <= LongestLeaseMillis, $"a retry backoff of {RetryBackoffMillis} ms: use 0 to {LongestLeaseMillis}");
        Check(Enum.IsDefined(RetryBackoffType), $"retry backoff type {RetryBackoffType}: use exponential or linear");
        Check(Enum.IsDefined(TimestampType), $"timestamp type {TimestampType}: use create or append");
        Check(TimestampDifferenceMillis is -1 or >= 1000, $"a timestamp difference of {TimestampDifferenceMillis} ms: use -1 or at least 1000");
        Check(DeduplicationWindowMillis is 0 or (>= 1000 and <= LongestDeduplicationMillis), $"a deduplication window of {DeduplicationWindowMillis} ms: use 1000 (1s) to {LongestDeduplicationMillis} (30d), or 0 for none");
        Check(PriorityWeights.IsValid, $"priority weights {PriorityWeights}: {LaneWeights.Expected}");
        Check(Enum.IsDefined(PriorityUnit), $"priority unit {PriorityUnit}: use bytes or messages");
        Check(Enum.IsDefined(SchemaValidation), $"schema validation {SchemaValidation}: use off, warn or enforce");
        Check(SchemaSubject.IsValid, $"schema subject {SchemaSubject}: {SchemaSubject.Expected}");
        Check(Enum.IsDefined(Partitioner), $"partitioner {Partitioner}: use ranges or murmur2");
        Check(Tracing.IsValid, $"tracing of {Tracing}: {TraceSampling.Expected}");
        Check(MaxMessageBytes <= SegmentBytes, $"messages of {MaxMessageBytes} bytes do not fit into segments of {SegmentBytes}");
        return wrong.Count == 0 ? null : new Error(ErrorCode.InvalidConfiguration, string.Join("; ", wrong));

        void Check(bool fine, string otherwise)
        {
            if (!fine)
            {
                wrong.Add(otherwise);
            }
        }
    }
}
