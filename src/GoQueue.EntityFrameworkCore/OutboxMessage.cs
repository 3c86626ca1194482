using System.Text.Json.Serialization;
using GoQueue.Core.Records;

namespace GoQueue.EntityFrameworkCore;

/// <summary>A message that waits in the outbox. Times are Unix milliseconds, which every database provider can compare.</summary>
public sealed class OutboxMessage
{
    /// <summary>The position in the outbox, assigned by the database.</summary>
    public long Id { get; set; }

    /// <summary>The id by which the broker detects a duplicate.</summary>
    public required string MessageId { get; set; }

    /// <summary>The destination topic.</summary>
    public required string Topic { get; set; }

    /// <summary>The message key, or null.</summary>
    public string? Key { get; set; }

    /// <summary>The serialized message.</summary>
    public required byte[] Payload { get; set; }

    /// <summary>The headers as a JSON object.</summary>
    public required string Headers { get; set; }

    /// <summary>The priority for queue delivery.</summary>
    public PriorityLane Priority { get; set; }

    /// <summary>The due time of a delayed message.</summary>
    public long? DeliverAt { get; set; }

    /// <summary>When the relay first sent the message without learning the outcome.</summary>
    public long? SentAt { get; set; }

    /// <summary>When the relay retries a failed message. Later messages with the same topic and key wait.</summary>
    public long? RetryAt { get; set; }

    /// <summary>The error of the last failed attempt.</summary>
    public string? LastError { get; set; }
}

/// <summary>The single row that names the instance that relays.</summary>
internal sealed class OutboxLease
{
    public int Id { get; set; } = 1;

    public Guid Owner { get; set; }

    public long ExpiresAt { get; set; }
}

[JsonSerializable(typeof(Dictionary<string, string>), TypeInfoPropertyName = "Headers")]
internal sealed partial class OutboxJson : JsonSerializerContext;
