using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace GoQueue.Server.Api.Reading;

/// <summary>A message to publish. Exactly one of value and valueBase64; at most one of key and keyBase64.</summary>
internal record PublishBody
{
    [Description("Text key. Messages with the same key go to the same partition, in order.")]
    public string? Key { get; init; }

    [Description("Binary key, as base64 with padding.")]
    public string? KeyBase64 { get; init; }

    [Description("A string is stored as its UTF-8 bytes, any other JSON value as its compact text, null as a tombstone.")]
    public JsonElement? Value { get; init; }

    [Description("Binary value, as base64 with padding.")]
    public string? ValueBase64 { get; init; }

    [Description(
        "Map of header names to values. A value is a string, null, {\"$base64\":\"...\"}, or an array of these for a repeated name. "
        + "The header goqueue-ttl-ms sets the TTL of the message.")]
    public IReadOnlyDictionary<string, JsonElement>? Headers { get; init; }

    [Description(
        "Partition number. If absent, the partition is chosen by key, then by messageId; messages with neither are spread across "
        + "partitions.")]
    public int? Partition { get; init; }

    [Description("critical, high, normal, low or background. Default normal.")]
    public string? Priority { get; init; }

    [Description(
        "The owner of the message, such as a customer. Queues share the deliveries of each priority among fairness keys, so that one "
        + "customer does not block the others. Stored as the header goqueue-fairness-key.")]
    public string? FairnessKey { get; init; }

    [Description(
        "Message id for deduplication, 1 to 255 bytes. A duplicate within the topic's deduplicationWindow is not stored; the response "
        + "contains the offset of the original.")]
    public string? MessageId { get; init; }

    [Description("Delivery delay: a number with ms, s, m, h or d. Specify at most one of delay, delayMs and deliverAt.")]
    public string? Delay { get; init; }

    [Description("Delivery delay in milliseconds.")]
    public long? DelayMs { get; init; }

    [Description("Delivery time: milliseconds since 1970 or RFC 3339 with a zone. A time in the past delivers the message immediately.")]
    public JsonElement? DeliverAt { get; init; }

    [Description(
        "For a delayed message: a name that identifies it while it is pending. A new message with the same schedule key replaces it.")]
    public string? ScheduleKey { get; init; }
}

/// <summary>Answer to POST /v1/producers.</summary>
internal sealed record ProducerAnswer
{
    public required long Producer { get; init; }
}

/// <summary>Answer to a publish.</summary>
internal sealed record PublishAnswer
{
    public required string Topic { get; init; }

    public required int Partition { get; init; }

    [Description("-1 with acks=none.")]
    public required long Offset { get; init; }

    [Description("Milliseconds since 1970.")]
    public required long Timestamp { get; init; }

    [Description("True if a message with this id was already stored; offset and timestamp are those of the original.")]
    public bool? Duplicate { get; init; }

    [Description(
        "For a delayed message: the delivery time, in milliseconds since 1970. Partition and offset identify the message until then; "
        + "it gets a new offset when it is delivered.")]
    public long? DeliverAt { get; init; }

    public required DurabilityAnswer Durability { get; init; }
}

/// <summary>What the answer promises.</summary>
internal sealed record DurabilityAnswer
{
    [Description("The requested acks level: none, leader or all.")]
    public required string Acks { get; init; }

    [Description("Number of replicas that have the message.")]
    public required int Replicas { get; init; }

    [Description("Whether each of these replicas has flushed (fsync) the message to disk.")]
    public required bool Flushed { get; init; }
}

/// <summary>Many messages for one topic.</summary>
internal sealed record BatchBody
{
    public required IReadOnlyList<PublishBody> Messages { get; init; }
}

/// <summary>One result for each message, in request order.</summary>
internal sealed record BatchAnswer
{
    public required string Topic { get; init; }

    public required IReadOnlyList<BatchResultAnswer> Results { get; init; }

    [Description("Number of results that have an error.")]
    public required int Failed { get; init; }

    public required DurabilityAnswer Durability { get; init; }
}

/// <summary>Either offset and timestamp, or error.</summary>
internal sealed record BatchResultAnswer
{
    public required int Partition { get; init; }

    public long? Offset { get; init; }

    public long? Timestamp { get; init; }

    [Description("True if a message with this id was already stored.")]
    public bool? Duplicate { get; init; }

    [Description("For a delayed message: the delivery time.")]
    public long? DeliverAt { get; init; }

    public BatchErrorAnswer? Error { get; init; }
}

/// <summary>Why a message of a batch was refused.</summary>
internal sealed record BatchErrorAnswer
{
    public required string Code { get; init; }

    public required string Detail { get; init; }

    public required bool Retriable { get; init; }
}

/// <summary>A stretch of a partition.</summary>
internal sealed record MessagesAnswer
{
    public required IReadOnlyList<MessageAnswer> Messages { get; init; }

    [Description("The offset to read next. It can skip offsets after the last message that hold internal records or expired messages.")]
    public required long NextOffset { get; init; }

    [Description(
        "Leader epoch of the record before nextOffset. Send it with nextOffset to detect log truncation (LOG_TRUNCATED). Absent at the "
        + "start of the log.")]
    public int? LastEpoch { get; init; }

    [Description("First offset that cannot be read yet.")]
    public required long HighWatermark { get; init; }

    [Description("Log start offset; -1 if a new leader does not know it yet.")]
    public required long LogStartOffset { get; init; }

    [Description(
        "Id of the topic that nextOffset belongs to. Send it with nextOffset to detect that the topic was deleted and re-created "
        + "(LOG_TRUNCATED).")]
    public required string TopicId { get; init; }
}

/// <summary>A message as it is read.</summary>
internal record MessageAnswer
{
    public required int Partition { get; init; }

    public required long Offset { get; init; }

    public required long Timestamp { get; init; }

    public string? Key { get; init; }

    [Description("Replaces key if the key is not valid UTF-8.")]
    public string? KeyBase64 { get; init; }

    [Description("Null for a tombstone.")]
    public string? Value { get; init; }

    [Description("Replaces value if the value is not valid UTF-8.")]
    public string? ValueBase64 { get; init; }

    public required IReadOnlyDictionary<string, JsonElement> Headers { get; init; }

    public required string Priority { get; init; }
}

/// <summary>The readable range of a partition.</summary>
internal sealed record OffsetsAnswer
{
    public required string Topic { get; init; }

    public required int Partition { get; init; }

    [Description("Log start offset: the first retained offset.")]
    public required long LogStartOffset { get; init; }

    [Description("The offset after the last readable message.")]
    public required long HighWatermark { get; init; }

    [Description(
        "Last stable offset, where read-committed consumers stop: highWatermark, or the first offset of the earliest open transaction.")]
    public required long LastStableOffset { get; init; }

    [Description("If time is specified: the first offset with a timestamp at or after that time; null if there is none.")]
    public long? Offset { get; init; }
}

/// <summary>Every failure, as application/problem+json.</summary>
internal sealed record ProblemAnswer
{
    public required string Type { get; init; }

    public required string Title { get; init; }

    public required int Status { get; init; }

    public required string Detail { get; init; }

    public required string Instance { get; init; }

    [Description("Stable error code, for example UNKNOWN_TOPIC.")]
    public required string Code { get; init; }

    [Description("Whether a retry of the same request may succeed. If so, Retry-After specifies when to retry.")]
    public required bool Retriable { get; init; }

    [Description(
        "For a publish: whether the message may have been stored despite the error. If so, a retry can store a duplicate unless the "
        + "request specifies a producer.")]
    public bool? MayBeStored { get; init; }

    [Description("The trace id from the request's traceparent, if it had one. It also appears in the server log.")]
    public required string TraceId { get; init; }
}

/// <summary>Answer of /health and /ready.</summary>
internal sealed record HealthAnswer
{
    [Description("ok, ready, starting, joining, overloaded or draining.")]
    public required string Status { get; init; }

    [Description("Why the node is not ready. For /health: the resources that the node ran out of in the last 30 seconds.")]
    public IReadOnlyList<string>? Reasons { get; init; }

    [Description("For /health: conditions that need attention although the node is working.")]
    public IReadOnlyList<string>? Warnings { get; init; }

    [Description("For /health with TLS: whole days until each certificate in use expires, by configuration section.")]
    public IReadOnlyDictionary<string, int>? CertificateDaysLeft { get; init; }

    [Description("For /health, once the node has joined a cluster.")]
    public ClusterHealthAnswer? Cluster { get; init; }
}

/// <summary>The health of the cluster in short; GET /v1/admin/health has it in words.</summary>
internal sealed record ClusterHealthAnswer
{
    public required bool Healthy { get; init; }

    [Description("Node id; null if this node knows no controller.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public required string? Controller { get; init; }

    [Description("Term of the metadata quorum; every election increments it.")]
    public required long Term { get; init; }

    public required int Voters { get; init; }

    public required int FencedBrokers { get; init; }

    [Description("Partitions without a leader.")]
    public required int OfflinePartitions { get; init; }

    [Description("Partitions that reject acks=all.")]
    public required int UnderMinInSyncPartitions { get; init; }

    [Description("Partitions with a replica out of sync.")]
    public required int UnderReplicatedPartitions { get; init; }
}

/// <summary>Where things are.</summary>
internal sealed record IndexAnswer
{
    public required string Name { get; init; }

    public required string Version { get; init; }

    public required string NodeId { get; init; }

    public required IReadOnlyDictionary<string, string> Links { get; init; }
}
