using System.Text.Json.Serialization;
using GoQueue.Core.Records;

namespace GoQueue.EntityFrameworkCore;

/// <summary>A message that waits in the outbox. Times are Unix milliseconds, which every database provider can compare.</summary>
/// <remarks>The entities of this library are public and virtual, because EF Core proxies require that of every entity.</remarks>
public class OutboxMessage
{
    /// <summary>The position in the outbox, assigned by the database.</summary>
    public virtual long Id { get; set; }

    /// <summary>The id by which the broker detects a duplicate.</summary>
    public virtual required string MessageId { get; set; }

    /// <summary>The destination topic.</summary>
    public virtual required string Topic { get; set; }

    /// <summary>The message key, or null.</summary>
    public virtual string? Key { get; set; }

    /// <summary>The serialized message.</summary>
    public virtual required byte[] Payload { get; set; }

    /// <summary>The headers as a JSON object.</summary>
    public virtual required string Headers { get; set; }

    /// <summary>The priority for queue delivery.</summary>
    public virtual PriorityLane Priority { get; set; }

    /// <summary>The due time of a delayed message.</summary>
    public virtual long? DeliverAt { get; set; }

    /// <summary>When the relay first sent the message without learning the outcome.</summary>
    public virtual long? SentAt { get; set; }

    /// <summary>When the relay retries a failed or postponed message. Later messages with the same topic and key wait.</summary>
    public virtual long? RetryAt { get; set; }

    /// <summary>The error of the last failed attempt.</summary>
    public virtual string? LastError { get; set; }
}

/// <summary>The single row that names the instance that relays.</summary>
public class OutboxLease
{
    /// <summary>Always 1.</summary>
    public virtual int Id { get; set; } = 1;

    /// <summary>A random id of the relay that holds the lease.</summary>
    public virtual Guid Owner { get; set; }

    /// <summary>When the lease expires, in Unix milliseconds.</summary>
    public virtual long ExpiresAt { get; set; }
}

[JsonSerializable(typeof(Dictionary<string, string>), TypeInfoPropertyName = "Headers")]
internal sealed partial class OutboxJson : JsonSerializerContext;
