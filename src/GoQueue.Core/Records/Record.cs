namespace GoQueue.Core.Records;

/// <summary>
/// A record of a batch opened by <see cref="RecordBatchReader"/>. It is a view of the batch's bytes and is valid as long as the reader.
/// </summary>
public readonly ref struct Record
{
    private readonly RecordFrame frame;

    internal Record(ReadOnlySpan<byte> raw, scoped in RecordFrame frame, Offset offset, UnixMillis timestamp)
    {
        Raw = raw;
        this.frame = frame;
        Offset = offset;
        Timestamp = timestamp;
    }

    /// <summary>The offset in the partition. In a batch that no leader has stamped yet, offsets start at 0.</summary>
    public Offset Offset { get; }

    /// <summary>The create time, or the batch's append time if the batch uses append timestamps.</summary>
    public UnixMillis Timestamp { get; }

    /// <summary>Distance from the batch's base offset.</summary>
    public int OffsetDelta => frame.OffsetDelta;

    public bool KeyIsNull => frame.KeyLength < 0;

    /// <summary>The key. Empty if the key is null; see <see cref="KeyIsNull"/>.</summary>
    public ReadOnlySpan<byte> Key => Raw.Slice(frame.KeyStart, Math.Max(frame.KeyLength, 0));

    /// <summary>Whether the value is null. A record with a key and a null value is a tombstone, and compaction removes the key.</summary>
    public bool ValueIsNull => frame.ValueLength < 0;

    /// <summary>The value. Empty if the value is null; see <see cref="ValueIsNull"/>.</summary>
    public ReadOnlySpan<byte> Value => Raw.Slice(frame.ValueStart, Math.Max(frame.ValueLength, 0));

    public RecordHeaders Headers => new(Raw[frame.HeadersStart..], frame.HeaderCount);

    /// <summary>The record as if it had been written without a value.</summary>
    public Record AsTombstone()
    {
        RecordFrame without = frame;
        without.ValueLength = -1;
        return new Record(Raw, without, Offset, Timestamp);
    }

    /// <summary>
    /// Returns the record without its last header if that header has the given key, and otherwise unchanged. The result can be read or
    /// passed to <see cref="RecordBatchBuilder.TryAppendCopy"/>.
    /// </summary>
    /// <param name="key">The header key in UTF-8.</param>
    /// <param name="value">The value of the removed header, or empty if none was removed.</param>
    public Record WithoutLastHeader(scoped ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        RecordHeaders.Enumerator headers = Headers.GetEnumerator();
        int lastBytes = 0;
        for (int left = headers.BytesLeft; headers.MoveNext(); left = headers.BytesLeft)
        {
            lastBytes = left;
        }

        bool isThere = lastBytes > 0 && headers.Current.Key.SequenceEqual(key);
        value = isThere ? headers.Current.Value : default;
        RecordFrame without = frame;
        without.HeaderCount -= isThere ? 1 : 0;
        return new Record(isThere ? Raw[..^lastBytes] : Raw, without, Offset, Timestamp);
    }

    internal byte Attributes => frame.Attributes;

    /// <summary>The encoded key, which does not depend on the batch.</summary>
    internal ReadOnlySpan<byte> EncodedKey => Raw[frame.ContentStart..EndOfKey];

    /// <summary>The encoded value, which does not depend on the batch.</summary>
    // 1 is the varint of -1. A record converted to a tombstone still has its value in Raw.
    internal ReadOnlySpan<byte> EncodedValue => ValueIsNull ? [1] : Raw[EndOfKey..(frame.ValueStart + frame.ValueLength)];

    /// <summary>The encoded headers, without their count.</summary>
    internal ReadOnlySpan<byte> EncodedHeaders => Raw[frame.HeadersStart..];

    /// <summary>The encoded record, length prefix included, relative to its batch's base offset and base timestamp.</summary>
    internal ReadOnlySpan<byte> Raw { get; }

    private int EndOfKey => frame.KeyStart + Math.Max(frame.KeyLength, 0);
}
