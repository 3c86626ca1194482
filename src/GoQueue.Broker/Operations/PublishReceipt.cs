using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>The response to a publish. On failure, <see cref="Error"/> is set and the offset is <see cref="Offset.None"/>.</summary>
/// <param name="BaseOffset">
/// The offset of the batch's first record. For a duplicate, the original's offset (docs/internals/rules.md I1).
/// </param>
/// <param name="Timestamp">Largest timestamp of the batch as stored.</param>
/// <param name="Replicas">Replicas that hold the batch now.</param>
/// <param name="Flushed">Whether those replicas have all fsynced the batch.</param>
public readonly record struct PublishReceipt(Error Error, Offset BaseOffset, UnixMillis Timestamp, int Replicas, bool Flushed)
{
    public bool IsOk => Error.Code == ErrorCode.None;

    /// <summary>
    /// The messages deduplicated by id, sorted by index; null if none. Every other message is at the base offset plus its index.
    /// </summary>
    public DeduplicatedMessage[]? Duplicates { get; init; }

    /// <summary>The locations of all messages, if some were rerouted to added partitions; otherwise null.</summary>
    public StoredMessage[]? Moved { get; init; }

    /// <summary>Returns where a message was stored. The offset is None if unknown.</summary>
    /// <param name="index">The message's index in the batch as sent.</param>
    public StoredMessage Find(int index)
    {
        if (Moved is { } moved)
        {
            return moved[index];
        }

        foreach (DeduplicatedMessage repeat in Duplicates ?? [])
        {
            if (repeat.Index == index)
            {
                return new StoredMessage(repeat.Offset, repeat.Timestamp, IsDuplicate: true) { MovedTo = repeat.Partition };
            }
        }

        return new StoredMessage(BaseOffset.IsNone ? Offset.None : BaseOffset + index, Timestamp, IsDuplicate: false);
    }

    public static PublishReceipt Refused(ErrorCode code, string detail) =>
        new(new Error(code, detail), Offset.None, UnixMillis.None, 0, false);
}
