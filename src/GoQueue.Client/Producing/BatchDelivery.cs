using GoQueue.Core.Records;

namespace GoQueue.Client;

/// <summary>
/// Invoked for every batch that is delivered or fails, regardless of which method sent its messages. The callback runs on the send loop, so
/// it must return quickly, never block, and copy any data that it needs later. Batches of one partition are reported in order, one at a
/// time. With more than one connection, batches of different partitions may be reported concurrently. Exceptions are ignored.
/// </summary>
/// <param name="delivery">The result, valid only during the call.</param>
public delegate void DeliveryCallback(in BatchDelivery delivery);

/// <summary>The delivery result of a batch. Its messages are in the order in which the producer accepted them.</summary>
public readonly ref struct BatchDelivery
{
    /// <summary>The message's topic.</summary>
    public string Topic { get; internal init; }

    /// <summary>The message's partition.</summary>
    public int Partition { get; internal init; }

    /// <summary>The message priority.</summary>
    public PriorityLane Priority { get; internal init; }

    /// <summary>Number of messages.</summary>
    public int Count { get; internal init; }

    /// <summary>The size of the batch as sent, in bytes. 0 if it failed before it was sent.</summary>
    public int Bytes { get; internal init; }

    /// <summary>
    /// The offset of the first message. Message <c>i</c> has the offset <c>BaseOffset + i</c> unless it is one of the
    /// <see cref="Duplicates"/>. -1 if unknown; see <see cref="DeliveryReport.Offset"/>.
    /// </summary>
    public long BaseOffset { get; internal init; }

    /// <summary>Largest timestamp of the batch as stored.</summary>
    public DateTimeOffset Timestamp { get; internal init; }

    /// <summary>The number of replicas that hold the batch, or 0 if unknown.</summary>
    public int Replicas { get; internal init; }

    /// <summary>Whether each of those replicas has fsynced the batch.</summary>
    public bool Flushed { get; internal init; }

    /// <summary>The tags passed to <see cref="GoQueueProducer.TryEnqueue"/>, one per message. 0 for a message without a tag.</summary>
    public ReadOnlySpan<long> Tags { get; internal init; }

    /// <summary>The messages with duplicate ids, in ascending index order.</summary>
    public ReadOnlySpan<DuplicateMessage> Duplicates { get; internal init; }

    /// <summary>The error, or null if the batch was delivered.</summary>
    public GoQueueException? Error { get; internal init; }
}
