using GoQueue.Core.Records;

namespace GoQueue.Client;

/// <summary>A zero-copy view of a message in a <see cref="MessageBatch"/>. It is valid until the loop over the batch advances.</summary>
public readonly ref struct MessageView
{
    private readonly Record record;

    internal MessageView(Record record, PriorityLane priority, int leaderEpoch)
    {
        this.record = record;
        Priority = priority;
        LeaderEpoch = leaderEpoch;
    }

    /// <summary>The message's offset in the partition.</summary>
    public long Offset => record.Offset.Value;

    /// <summary>
    /// The leader epoch in which the message was stored. The epoch and the offset together identify the message permanently; see
    /// <see cref="ConsumerOptions.StartEpochs"/>.
    /// </summary>
    public int LeaderEpoch { get; }

    /// <summary>The message timestamp as Unix time in milliseconds.</summary>
    public long TimestampMillis => record.Timestamp.Value;

    /// <summary>The message timestamp.</summary>
    public DateTimeOffset Timestamp =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(record.Timestamp.Value, -62135596800000, 253402300799999));

    /// <summary>The message priority.</summary>
    public PriorityLane Priority { get; }

    /// <summary>The key. Empty if the message has none; see <see cref="KeyIsNull"/>.</summary>
    public ReadOnlySpan<byte> Key => record.Key;

    /// <summary>Whether the message has no key.</summary>
    public bool KeyIsNull => record.KeyIsNull;

    /// <summary>The value. Empty if the message has none; see <see cref="ValueIsNull"/>.</summary>
    public ReadOnlySpan<byte> Value => record.Value;

    /// <summary>Whether the message has no value. Such a message (a tombstone) removes its key from a compacted topic.</summary>
    public bool ValueIsNull => record.ValueIsNull;

    /// <summary>The headers in the order in which they were written. Header keys may repeat.</summary>
    public RecordHeaders Headers => record.Headers;
}
