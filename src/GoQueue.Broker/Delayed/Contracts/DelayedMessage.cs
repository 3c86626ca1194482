using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delayed;

/// <summary>A message that is to become visible later.</summary>
/// <param name="DeliverAt">The earliest delivery time. A past time delivers immediately.</param>
/// <param name="Batch">A record batch with this one message.</param>
public readonly record struct DelayedMessage(UnixMillis DeliverAt, ReadOnlyMemory<byte> Batch)
{
    /// <summary>
    /// The id for deduplication within the topic's window, as for normal messages. None disables deduplication. A message with both an id
    /// and a schedule key must be published alone.
    /// </summary>
    public IdHash Id { get; init; }

    /// <summary>
    /// Whether the producer named no partition. Only then does a schedule key also replace a message in a partition that owned the key
    /// before partitions were added.
    /// </summary>
    public bool IsRoutedByKey { get; init; }
}
