using GoQueue.Core;

namespace GoQueue.Broker.Delayed;

/// <summary>A delayed message that has not been delivered yet.</summary>
/// <param name="Offset">Names it in its partition until it is delivered; then it gets another one.</param>
/// <param name="Batch">A record batch with this one message.</param>
public readonly record struct WaitingMessage(PartitionIndex Partition, Offset Offset, UnixMillis DeliverAt, ReadOnlyMemory<byte> Batch)
{
    /// <summary>Who published it, or made its schedule: a user, or an address. Null when that is not known.</summary>
    public string? Producer { get; init; }
}

/// <param name="Messages">The next that are due, by their time.</param>
/// <param name="Count">How many wait in all partitions.</param>
public sealed record WaitingMessages(IReadOnlyList<WaitingMessage> Messages, long Count);
