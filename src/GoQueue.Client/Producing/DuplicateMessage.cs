namespace GoQueue.Client;

/// <summary>A message that was not stored because a message with the same <see cref="ProducerMessage.MessageId"/> already exists.</summary>
/// <param name="Index">The index of the message in the batch.</param>
/// <param name="Offset">The offset of the original message.</param>
/// <param name="Timestamp">The largest timestamp of the batch that contains the original.</param>
public readonly record struct DuplicateMessage(int Index, long Offset, DateTimeOffset Timestamp)
{
    /// <summary>The partition of the original, if the key has since moved to an added partition; otherwise null.</summary>
    public int? Partition { get; init; }
}
