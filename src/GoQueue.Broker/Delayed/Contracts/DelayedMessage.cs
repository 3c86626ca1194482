using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Delayed;

/// <summary>A message that is to become visible later.</summary>
/// <param name="DeliverAt">Not before; a time that has passed means at once.</param>
/// <param name="Batch">A record batch with this one message.</param>
public readonly record struct DelayedMessage(UnixMillis DeliverAt, ReadOnlyMemory<byte> Batch)
{
    /// <summary>By which a repeat is recognised within the topic's window, as that of a message that is not delayed. One with a schedule key too is published alone. None: it is stored each time.</summary>
    public IdHash Id { get; init; }
}
