using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Server.Protocols.Rest.Json;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>One message of a request: where its bytes are, in the body or in the arena.</summary>
internal struct ParsedMessage
{
    /// <summary>Null for a message without a key.</summary>
    public JsonBytes? Key;

    /// <summary>Null for a tombstone.</summary>
    public JsonBytes? Value;

    /// <summary>By which a repeat is recognised; null for none.</summary>
    public JsonBytes? Id;

    /// <summary>Null: chosen by key, by id where there is no key, or spread when there is neither.</summary>
    public int? Partition;

    public PriorityLane Lane;

    /// <summary>To be delivered later: after so long, or with <see cref="IsDeliveryTime"/> at that time. Milliseconds; null: at once.</summary>
    public long? Delivery;

    public bool IsDeliveryTime;

    /// <summary>Null: none. A message with one takes the place of what waits under it.</summary>
    public byte[]? ScheduleKey;

    /// <summary>It has a delay, a time of delivery or a schedule key.</summary>
    public readonly bool IsDelayed => Delivery is not null || ScheduleKey is not null;

    /// <summary>When it is to become visible; null: at once, also when that time has passed and it takes nothing's place.</summary>
    /// <param name="now">By which delays count.</param>
    public readonly UnixMillis? DeliverAt(UnixMillis now) =>
        Delivery is { } delivery && (IsDeliveryTime ? delivery > now.Value : delivery > 0) ? new UnixMillis(IsDeliveryTime ? delivery : now.Value + delivery)
        : ScheduleKey is null ? null
        : now;
}
