using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Server.Protocols.Rest.Json;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>One message of a request, as byte ranges in the body or the arena.</summary>
internal struct ParsedMessage
{
    /// <summary>Null for a message without a key.</summary>
    public JsonBytes? Key;

    /// <summary>Null for a tombstone.</summary>
    public JsonBytes? Value;

    /// <summary>The message ID for deduplication; null for none.</summary>
    public JsonBytes? Id;

    /// <summary>The explicit partition. If null, it is chosen by key, else by ID, else round-robin.</summary>
    public int? Partition;

    public PriorityLane Lane;

    public bool IsUnique;

    public bool Replaces;

    /// <summary>
    /// The delay in milliseconds, or the delivery time if <see cref="IsDeliveryTime"/> is set. Null delivers immediately.
    /// </summary>
    public long? Delivery;

    public bool IsDeliveryTime;

    /// <summary>The schedule key, or null. The message replaces any pending message with the same key.</summary>
    public byte[]? ScheduleKey;

    /// <summary>Whether the message has a delay, a delivery time or a schedule key.</summary>
    public readonly bool IsDelayed => Delivery is not null || ScheduleKey is not null;

    /// <summary>
    /// Returns the delivery time, or null for an immediate publish. A past time also yields null, unless the message has a schedule key.
    /// </summary>
    /// <param name="now">The time from which delays count.</param>
    public readonly UnixMillis? DeliverAt(UnixMillis now) =>
        Delivery is { } delivery && (IsDeliveryTime ? delivery > now.Value : delivery > 0)
            ? new UnixMillis(IsDeliveryTime ? delivery : now.Value + delivery)
        : ScheduleKey is null ? null
        : now;
}
