using GoQueue.Core;

namespace GoQueue.Broker.Delayed;

/// <summary>A delayed message that has not been delivered yet.</summary>
/// <param name="Offset">Identifies the message until delivery, when it gets a new offset.</param>
/// <param name="Batch">A record batch with this one message.</param>
public readonly record struct WaitingMessage(PartitionIndex Partition, Offset Offset, UnixMillis DeliverAt, ReadOnlyMemory<byte> Batch)
{
    /// <summary>The user or address that published the message or created its schedule; null if unknown.</summary>
    public string? Producer { get; init; }
}

/// <param name="Messages">The next pending messages, by due time.</param>
/// <param name="Count">The number of pending messages in all partitions.</param>
public sealed record WaitingMessages(IReadOnlyList<WaitingMessage> Messages, long Count)
{
    /// <summary>The partitions that are missing from the messages and the count.</summary>
    public IReadOnlyList<TopicPartition> Unavailable { get; init; } = [];
}
