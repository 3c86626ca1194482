namespace GoQueue.Client;

/// <summary>Identifies a delayed message until it is delivered. The message gets a new offset on delivery.</summary>
/// <param name="Topic">The message's topic.</param>
/// <param name="Partition">The message's partition, before and after delivery.</param>
/// <param name="Offset">The offset of the pending message in the partition.</param>
public readonly record struct DelayedReport(string Topic, int Partition, long Offset)
{
    /// <summary>
    /// Whether a message with the same <see cref="ProducerMessage.MessageId"/> was already stored. The report then identifies the original,
    /// which may since have been delivered or cancelled.
    /// </summary>
    public bool IsDuplicate { get; init; }

    /// <summary>The message's <see cref="ProducerMessage.MessageId"/>, or null if it has none.</summary>
    public string? MessageId { get; init; }
}
