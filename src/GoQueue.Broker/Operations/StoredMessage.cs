using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>The location of a published message.</summary>
/// <param name="IsDuplicate">Whether the message was a duplicate of one already stored.</param>
public readonly record struct StoredMessage(Offset Offset, UnixMillis Timestamp, bool IsDuplicate)
{
    /// <summary>The actual partition, if the key had moved from the requested one.</summary>
    public PartitionIndex? MovedTo { get; init; }
}
