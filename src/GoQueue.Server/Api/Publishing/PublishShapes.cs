using System.ComponentModel;
using System.Text.Json;

namespace GoQueue.Server.Api.Publishing;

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
            + "The header goqueue-ttl-ms sets the TTL of the message."
    )]
    public IReadOnlyDictionary<string, JsonElement>? Headers { get; init; }

    [Description(
        "Partition number. If absent, the partition is chosen by key, then by messageId; messages with neither are spread across "
            + "partitions."
    )]
    public int? Partition { get; init; }

    [Description("critical, high, normal, low or background. Default normal.")]
    public string? Priority { get; init; }

    [Description(
        "The owner of the message, such as a customer. Queues share the deliveries of each priority among fairness keys, so that one "
            + "customer does not block the others. Stored as the header goqueue-fairness-key."
    )]
    public string? FairnessKey { get; init; }

    [Description("1 to 1000 attempts, instead of the limit of the topic and of each group. Stored as the header goqueue-max-attempts.")]
    public int? MaxAttempts { get; init; }

    [Description("Makes messageId a duplicate exactly while its job is pending. Send an Idempotency-Key to make retries safe.")]
    public bool? Unique { get; init; }

    [Description("Makes a unique job replace the waiting run of its messageId, or follow the run in progress. Implies unique.")]
    public bool? Replace { get; init; }

    [Description(
        "Message id for deduplication, 1 to 255 bytes. A duplicate within the topic's deduplicationWindow is not stored; the response "
            + "contains the offset of the original."
    )]
    public string? MessageId { get; init; }

    [Description("Delivery delay: a number with ms, s, m, h, d or w. Specify at most one of delay, delayMs and deliverAt.")]
    public string? Delay { get; init; }

    [Description("Delivery delay in milliseconds.")]
    public long? DelayMs { get; init; }

    [Description("Delivery time: milliseconds since 1970 or RFC 3339 with a zone. A time in the past delivers the message immediately.")]
    public JsonElement? DeliverAt { get; init; }

    [Description(
        "For a delayed message: a name that identifies it while it is pending. A new message with the same schedule key replaces it."
    )]
    public string? ScheduleKey { get; init; }
}

/// <summary>The response of POST /v1/producers.</summary>
internal sealed record ProducerAnswer
{
    public required long Producer { get; init; }
}

/// <summary>The response to a publish.</summary>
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

    [Description("In a topic with a job history, the id of the job. The broker generates one if the message has none.")]
    public string? MessageId { get; init; }

    [Description(
        "For a delayed message: the delivery time, in milliseconds since 1970. Partition and offset identify the message until then; "
            + "it gets a new offset when it is delivered."
    )]
    public long? DeliverAt { get; init; }

    public required DurabilityAnswer Durability { get; init; }
}

/// <summary>The durability that a publish reached.</summary>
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

    [Description("In a topic with a job history, the id of the job. The broker generates one if the message has none.")]
    public string? MessageId { get; init; }

    [Description("For a delayed message: the delivery time.")]
    public long? DeliverAt { get; init; }

    public BatchErrorAnswer? Error { get; init; }
}

/// <summary>Why a message of a batch was rejected.</summary>
internal sealed record BatchErrorAnswer
{
    public required string Code { get; init; }

    public required string Detail { get; init; }

    public required bool Retriable { get; init; }
}
