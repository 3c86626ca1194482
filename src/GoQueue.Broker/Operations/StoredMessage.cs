using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>Where a published message is.</summary>
/// <param name="IsRepeat">It was there before this publish.</param>
public readonly record struct StoredMessage(Offset Offset, UnixMillis Timestamp, bool IsRepeat)
{
    /// <summary>Where its key was by then, when that is not the partition that was asked for.</summary>
    public PartitionIndex? MovedTo { get; init; }
}
