using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>The location of a published message.</summary>
/// <param name="IsRepeat">Whether the message was a duplicate of one already stored.</param>
public readonly record struct StoredMessage(Offset Offset, UnixMillis Timestamp, bool IsRepeat)
{
    /// <summary>The actual partition, if the key had moved from the requested one.</summary>
    public PartitionIndex? MovedTo { get; init; }
}
