using GoQueue.Core;

namespace GoQueue.Broker.Operations;

/// <summary>The answer to a publish. On refusal <see cref="Error"/> says why and the offset is <see cref="Offset.None"/>.</summary>
/// <param name="BaseOffset">Offset of the batch's first record; for a recognised repeat the offset of the first attempt (docs/rules.md I1).</param>
/// <param name="Timestamp">Largest timestamp of the batch as stored.</param>
/// <param name="Replicas">Replicas that hold the batch now.</param>
/// <param name="Flushed">Whether each of them has it on its device.</param>
public readonly record struct PublishReceipt(Error Error, Offset BaseOffset, UnixMillis Timestamp, int Replicas, bool Flushed)
{
    public bool IsOk => Error.Code == ErrorCode.None;

    /// <summary>Messages that were there already, as their ids say, by rising index; null when there are none. The others stand where their place in the batch says.</summary>
    public RepeatedMessage[]? Repeats { get; init; }

    /// <summary>All messages of the batch, when partitions were added and some of them went there instead; null otherwise.</summary>
    public StoredMessage[]? Moved { get; init; }

    /// <summary>Where a message of the batch is. The offset is none when it is not known.</summary>
    /// <param name="index">Its place in the batch as it was sent.</param>
    public StoredMessage Find(int index)
    {
        if (Moved is { } moved)
        {
            return moved[index];
        }

        foreach (RepeatedMessage repeat in Repeats ?? [])
        {
            if (repeat.Index == index)
            {
                return new StoredMessage(repeat.Offset, repeat.Timestamp, IsRepeat: true);
            }
        }

        return new StoredMessage(BaseOffset.IsNone ? Offset.None : BaseOffset + index, Timestamp, IsRepeat: false);
    }

    public static PublishReceipt Refused(ErrorCode code, string detail) => new(new Error(code, detail), Offset.None, UnixMillis.None, 0, false);
}
