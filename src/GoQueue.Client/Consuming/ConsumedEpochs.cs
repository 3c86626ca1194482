namespace GoQueue.Client.Consuming;

/// <summary>
/// The immutable leader epoch history of what a consumer has read. It lets the consumer detect log truncation at any time and on any node
/// (docs/internals/rules.md E7), and find the divergence offset (E4).
/// </summary>
internal sealed class ConsumedEpochs
{
    public static readonly ConsumedEpochs Empty = new([]);

    /// <summary>The number of epochs kept. An older divergence is placed at or before the start of the oldest kept epoch.</summary>
    private const int MaxEntries = 64;

    private readonly (int Epoch, long Start)[] entries; // ascending in both

    private ConsumedEpochs((int Epoch, long Start)[] entries, string? topicId = null)
    {
        this.entries = entries;
        TopicId = topicId;
    }

    /// <summary>The ID of the topic that was read, or null if no node has reported it. A re-created topic has a different ID.</summary>
    public string? TopicId { get; }

    /// <summary>The epoch of the newest record; -1 when none is known.</summary>
    public int LastEpoch => entries is [.., var last] ? last.Epoch : -1;

    /// <summary>
    /// Returns the history of a consumer that starts at <paramref name="position"/>. A start by a lookup has an epoch before the first
    /// subscription, because the log can be truncated between the lookup and the subscription.
    /// </summary>
    public static ConsumedEpochs At(long position, Contracts.V1.GetOffsetsResponse ends) =>
        ends.HasLastEpoch && position == (ends.HasLastStableOffset ? ends.LastStableOffset : ends.HighWatermark)
            ? Empty.With(ends.LastEpoch, position - 1)
        : ends.HasHighWatermarkEpoch && position == ends.HighWatermark ? Empty.With(ends.HighWatermarkEpoch, position - 1)
        : ends.HasOffsetForTimeEpoch && position == ends.OffsetForTime ? Empty.With(ends.OffsetForTimeEpoch, position - 1)
        : Empty;

    /// <summary>
    /// Returns the history extended by a record of <paramref name="epoch"/> at <paramref name="offset"/>. Allocates only for a new epoch.
    /// </summary>
    public ConsumedEpochs With(int epoch, long offset)
    {
        if (epoch <= LastEpoch || offset < 0)
        {
            return this;
        }

        return new ConsumedEpochs([.. entries.Length < MaxEntries ? entries : entries[1..], (epoch, offset)], TopicId);
    }

    /// <summary>Returns the history with this topic ID; null leaves it unchanged.</summary>
    public ConsumedEpochs Of(string? topicId) => topicId is null || topicId == TopicId ? this : new ConsumedEpochs(entries, topicId);

    /// <summary>Returns the epochs that start before <paramref name="position"/>.</summary>
    public ConsumedEpochs Before(long position)
    {
        int kept = entries.Length;
        while (kept > 0 && entries[kept - 1].Start >= position)
        {
            kept--;
        }

        return kept == entries.Length ? this : new ConsumedEpochs(entries[..kept], TopicId);
    }

    /// <summary>
    /// Returns the offset to which a consumer at <paramref name="position"/> must rewind, and the history up to there. The offset is the
    /// end of the consumer's largest epoch not above that of <paramref name="theirs"/>, or the broker's end offset of that epoch if it is
    /// lower.
    /// </summary>
    public (long To, ConsumedEpochs Left) Back(Divergence theirs, long position)
    {
        long mine = position;
        int index = entries.Length - 1;
        for (; index >= 0 && entries[index].Epoch > theirs.Epoch; index--)
        {
            mine = entries[index].Start;
        }

        long to = Math.Max(0, Math.Min(mine, theirs.Offset));
        bool isShared = index >= 0 && entries[index].Epoch == theirs.Epoch; // The epoch may have begun before the consumer's start offset.
        ConsumedEpochs left = isShared ? Before(to).With(theirs.Epoch, to - 1) : Before(to);
        return (to, left.LastEpoch >= 0 ? left : Empty); // with no common epoch, the topic may have been re-created
    }
}

/// <summary>
/// A broker's response to a consumer whose history diverges: the log's largest epoch not above the consumer's, and its end offset.
/// </summary>
/// <param name="Epoch">-1 when the log is empty.</param>
internal readonly record struct Divergence(int Epoch, long Offset);
