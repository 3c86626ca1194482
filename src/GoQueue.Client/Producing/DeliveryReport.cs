namespace GoQueue.Client;

/// <summary>The location and durability of a published message.</summary>
/// <param name="Topic">The message's topic.</param>
/// <param name="Partition">The message's partition.</param>
/// <param name="Offset">
/// The message's offset, or -1 if unknown. It is unknown with acks=none, and when the broker detects a retried batch but no longer
/// remembers its offset.
/// </param>
/// <param name="Timestamp">The largest timestamp of the message's batch as stored.</param>
/// <param name="Replicas">The number of replicas that hold the message, or 0 if unknown.</param>
/// <param name="Flushed">Whether each of those replicas has fsynced the message.</param>
public readonly record struct DeliveryReport(string Topic, int Partition, long Offset, DateTimeOffset Timestamp, int Replicas, bool Flushed)
{
    /// <summary>
    /// Whether a message with the same <see cref="ProducerMessage.MessageId"/> was already stored. The offset and timestamp are then those
    /// of the original.
    /// </summary>
    public bool IsDuplicate { get; init; }

    /// <summary>The message's <see cref="ProducerMessage.MessageId"/>, or null if it has none.</summary>
    public string? MessageId { get; init; }
}
