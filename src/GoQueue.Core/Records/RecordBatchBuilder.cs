using System.Text;
using GoQueue.Core.Records.Compression;

namespace GoQueue.Core.Records;

/// <summary>
/// Encodes records into one batch. Reusable: <see cref="Reset"/> starts the next batch in the same pooled array, so appending a record
/// allocates nothing once the array has grown to the batch size. Not thread-safe; the owner disposes it.
/// </summary>
public sealed class RecordBatchBuilder : IDisposable
{
    private const int InitialCapacity = 4096;

    private readonly PooledBytes bytes = new(InitialCapacity);
    private PriorityLane lane;
    private CompressionCodec codec;
    private bool isControl;
    private bool isTransactional;
    private bool hasMessageIds;
    private bool hasFairnessKeys;
    private long? baseTimestamp;
    private long maxTimestamp;

    public RecordBatchBuilder()
    {
        Reset();
    }

    /// <summary>Records appended since the last reset.</summary>
    public int Count { get; private set; }

    /// <summary>The current size of the batch in bytes, including the header, before compression.</summary>
    public int EstimatedSize => bytes.Length;

    /// <summary>The size of the underlying array, which is kept across resets.</summary>
    public int Capacity => bytes.Capacity;

    /// <summary>Starts an empty batch.</summary>
    /// <param name="baseTimestamp">The base for record timestamps. Null uses the first record's timestamp.</param>
    /// <param name="isControl">Whether the batch holds state records, which consumers never see.</param>
    /// <param name="hasMessageIds">Whether state records in the batch carry message ids.</param>
    public void Reset(
        UnixMillis? baseTimestamp = null,
        PriorityLane lane = PriorityLane.Normal,
        CompressionCodec codec = CompressionCodec.None,
        bool isControl = false,
        bool isTransactional = false,
        bool hasMessageIds = false
    )
    {
        Invariant.Check(lane <= PriorityLane.Background, "a batch has one of the five lanes");
        Invariant.Check(codec <= CompressionCodec.Zstd, "a batch has one of the five codecs");
        bytes.Truncate(0);
        bytes.Extend(RecordBatchLayout.HeaderSize);
        Count = 0;
        maxTimestamp = 0;
        this.baseTimestamp = baseTimestamp?.Value;
        this.lane = lane;
        this.codec = codec;
        this.isControl = isControl;
        this.isTransactional = isTransactional;
        this.hasMessageIds = hasMessageIds;
        hasFairnessKeys = false;
    }

    /// <summary>
    /// Appends a record. Returns false and changes nothing if the batch would exceed <paramref name="maxBatchBytes"/> before compression.
    /// On an empty builder, false means that the record itself is too large.
    /// </summary>
    /// <param name="timestamp">Create time, 0 or later.</param>
    /// <param name="key">Ignored when <paramref name="keyIsNull"/>.</param>
    /// <param name="value">Ignored when <paramref name="valueIsNull"/>.</param>
    /// <param name="messageId">The id for deduplication, 1 to <see cref="RecordId.MaxBytes"/> bytes of UTF-8, or empty for none.</param>
    public bool TryAppend(
        UnixMillis timestamp,
        ReadOnlySpan<byte> key,
        bool keyIsNull,
        ReadOnlySpan<byte> value,
        bool valueIsNull,
        ReadOnlySpan<RecordHeader> headers,
        int maxBatchBytes,
        ReadOnlySpan<byte> messageId = default
    )
    {
        Invariant.Check(timestamp.Value >= 0, "a record has a timestamp of 0 or later");
        long timestampDelta = timestamp.Value - (baseTimestamp ?? timestamp.Value);
        long bodySize =
            1L
            + Varint.SizeOf(timestampDelta)
            + Varint.SizeOf(Count)
            + SizeOfNullable(key, keyIsNull)
            + SizeOfNullable(value, valueIsNull)
            + SizeOfHeaders(headers, messageId);
        if (bodySize > maxBatchBytes || bytes.Length + bodySize + Varint.SizeOf((int)bodySize) > maxBatchBytes)
        {
            return false;
        }

        Span<byte> record = bytes.Extend((int)bodySize + Varint.SizeOf((int)bodySize));
        int at = Varint.Write(record, (int)bodySize);
        record[at++] = 0; // Record attributes; none are defined.
        at += Varint.Write(record[at..], timestampDelta);
        at += Varint.Write(record[at..], Count);
        at += WriteNullable(record[at..], key, keyIsNull);
        at += WriteNullable(record[at..], value, valueIsNull);
        at += WriteHeaders(record[at..], headers, messageId);
        Invariant.Check(at == record.Length, "a record fills the size computed for it", record.Length, at);
        hasMessageIds |= !messageId.IsEmpty;
        hasFairnessKeys |= FairnessKey.IsAmong(headers);
        Added(timestamp);
        return true;
    }

    /// <summary>
    /// Appends a copy of a record from another batch, with a new timestamp and one additional header at the end. Returns false and changes
    /// nothing if the batch would become too large.
    /// </summary>
    /// <param name="headerKey">The key of the additional header, or empty for none. The key and the value are UTF-8.</param>
    public bool TryAppendCopy(
        UnixMillis timestamp,
        in Record original,
        ReadOnlySpan<byte> headerKey,
        ReadOnlySpan<byte> headerValue,
        int maxBatchBytes
    )
    {
        long timestampDelta = timestamp.Value - (baseTimestamp ?? timestamp.Value);
        ReadOnlySpan<byte> key = original.EncodedKey;
        ReadOnlySpan<byte> value = original.EncodedValue;
        ReadOnlySpan<byte> headers = original.EncodedHeaders;
        bool hasMore = !headerKey.IsEmpty;
        int headerCount = original.Headers.Count + (hasMore ? 1 : 0);
        int bodySize =
            1
            + Varint.SizeOf(timestampDelta)
            + Varint.SizeOf(Count)
            + key.Length
            + value.Length
            + Varint.SizeOf(headerCount)
            + headers.Length
            + (hasMore ? (int)SizeOfNullable(headerKey, isNull: false) + (int)SizeOfNullable(headerValue, isNull: false) : 0);
        if (bytes.Length + (long)bodySize + Varint.SizeOf(bodySize) > maxBatchBytes)
        {
            return false;
        }

        Span<byte> record = bytes.Extend(bodySize + Varint.SizeOf(bodySize));
        int at = Varint.Write(record, bodySize);
        record[at++] = 0;
        at += Varint.Write(record[at..], timestampDelta);
        at += Varint.Write(record[at..], Count);
        key.CopyTo(record[at..]);
        at += key.Length;
        value.CopyTo(record[at..]);
        at += value.Length;
        at += Varint.Write(record[at..], headerCount);
        headers.CopyTo(record[at..]);
        at += headers.Length;
        if (hasMore)
        {
            at += WriteNullable(record[at..], headerKey, isNull: false);
            at += WriteNullable(record[at..], headerValue, isNull: false);
        }

        Invariant.Check(at == record.Length, "a record fills the size computed for it", record.Length, at);
        hasFairnessKeys |= FairnessKey.Of(original) != FairnessKey.None;
        Added(timestamp);
        return true;
    }

    /// <summary>Marks this batch for deduplication. Call it after copying records from a batch that is so marked.</summary>
    public void KeepMessageIds() => hasMessageIds = true;

    /// <summary>Appends a record with a key and a value, neither null, without headers.</summary>
    public bool TryAppend(UnixMillis timestamp, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, int maxBatchBytes) =>
        TryAppend(timestamp, key, keyIsNull: false, value, valueIsNull: false, [], maxBatchBytes);

    /// <summary>Appends a state record to a control batch.</summary>
    public bool TryAppendControl(UnixMillis timestamp, ControlRecordKey key, ReadOnlySpan<byte> value, int maxBatchBytes)
    {
        Invariant.Check(isControl, "state records go into control batches");
        Span<byte> encodedKey = stackalloc byte[ControlRecordKey.Size];
        key.Write(encodedKey);
        return TryAppend(timestamp, encodedKey, keyIsNull: false, value, valueIsNull: false, [], maxBatchBytes);
    }

    /// <summary>A batch without producer identity; see <see cref="Build(ProducerId, short, int)"/>.</summary>
    public SharedBuffer Build() => Build(ProducerId.None, -1, -1);

    /// <summary>
    /// Builds the batch with base offset 0, leader epoch -1 and its CRC. The caller owns the single reference. The builder is unchanged, so
    /// the same records can be built again with another producer id. The records stay uncompressed if compression does not make them
    /// smaller.
    /// </summary>
    /// <param name="producerId">The producer id. With <see cref="ProducerId.None"/>, the epoch and the sequence are -1.</param>
    public SharedBuffer Build(ProducerId producerId, short producerEpoch, int baseSequence) =>
        Build(producerId, producerEpoch, baseSequence, keepsRecords: true);

    /// <summary>
    /// Like <see cref="Build(ProducerId, short, int)"/>, but avoids a copy. Call <see cref="Reset"/> before using the builder again.
    /// </summary>
    public SharedBuffer Finish(ProducerId producerId, short producerEpoch, int baseSequence) =>
        Build(producerId, producerEpoch, baseSequence, keepsRecords: false);

    /// <summary>
    /// Builds the batch in the builder's own buffer, uncompressed and without a producer id. The result is valid until the next change. Use
    /// it for many small batches that are copied elsewhere.
    /// </summary>
    public ReadOnlySpan<byte> BuildInPlace()
    {
        Invariant.Check(Count > 0, "a batch has a record");
        WriteHeader(bytes.Span, CompressionCodec.None, ProducerId.None, -1, -1);
        return bytes.Span;
    }

    public void Dispose() => bytes.Dispose();

    private SharedBuffer Build(ProducerId producerId, short producerEpoch, int baseSequence, bool keepsRecords)
    {
        Invariant.Check(Count > 0, "a batch has a record");
        SharedBuffer? compressed =
            codec == CompressionCodec.None
                ? null
                : BatchCompression.CompressAfter(RecordBatchLayout.HeaderSize, codec, bytes.Span[RecordBatchLayout.HeaderSize..]);
        SharedBuffer batch = compressed ?? (keepsRecords ? SharedBuffer.CopyOf(bytes.Span) : bytes.Take());
        WriteHeader(batch.Span, compressed is null ? CompressionCodec.None : codec, producerId, producerEpoch, baseSequence);
        return batch;
    }

    private void WriteHeader(Span<byte> batch, CompressionCodec usedCodec, ProducerId producerId, short producerEpoch, int baseSequence)
    {
        RecordBatchHeaderFields fields = new()
        {
            Attributes = AttributesOf(usedCodec),
            LastOffsetDelta = Count - 1,
            BaseTimestamp = baseTimestamp!.Value,
            MaxTimestamp = maxTimestamp,
            ProducerId = producerId.Value,
            ProducerEpoch = producerEpoch,
            BaseSequence = baseSequence,
            RecordCount = Count,
        };
        fields.WriteWithCrc(batch);
    }

    private void Added(UnixMillis timestamp)
    {
        baseTimestamp ??= timestamp.Value;
        maxTimestamp = Math.Max(maxTimestamp, timestamp.Value);
        Count++;
    }

    private short AttributesOf(CompressionCodec usedCodec)
    {
        int attributes = (int)usedCodec | ((int)lane << RecordBatchLayout.LaneShift);
        attributes |= isControl ? RecordBatchLayout.ControlBit : 0;
        attributes |= isTransactional ? RecordBatchLayout.TransactionalBit : 0;
        attributes |= hasMessageIds ? RecordBatchLayout.MessageIdsBit : 0;
        attributes |= hasFairnessKeys ? RecordBatchLayout.FairnessKeysBit : 0;
        return (short)attributes;
    }

    private static long SizeOfNullable(ReadOnlySpan<byte> field, bool isNull) =>
        isNull ? 1 : Varint.SizeOf(field.Length) + (long)field.Length;

    private static long SizeOfHeaders(ReadOnlySpan<RecordHeader> headers, ReadOnlySpan<byte> messageId)
    {
        long size = messageId.IsEmpty
            ? Varint.SizeOf(headers.Length)
            : Varint.SizeOf(headers.Length + 1)
                + SizeOfNullable(RecordId.HeaderKey, isNull: false)
                + SizeOfNullable(messageId, isNull: false);
        foreach (ref readonly RecordHeader header in headers)
        {
            int keyLength = Encoding.UTF8.GetByteCount(header.Key);
            size += Varint.SizeOf(keyLength) + keyLength + SizeOfNullable(header.Value.Span, header.ValueIsNull);
        }

        return size;
    }

    private static int WriteNullable(Span<byte> destination, ReadOnlySpan<byte> field, bool isNull)
    {
        if (isNull)
        {
            return Varint.Write(destination, -1);
        }

        int at = Varint.Write(destination, field.Length);
        field.CopyTo(destination[at..]);
        return at + field.Length;
    }

    /// <summary>Writes the headers. The message id goes last, so that it overrides any header with the same key.</summary>
    private static int WriteHeaders(Span<byte> destination, ReadOnlySpan<RecordHeader> headers, ReadOnlySpan<byte> messageId)
    {
        int at = Varint.Write(destination, headers.Length + (messageId.IsEmpty ? 0 : 1));
        foreach (ref readonly RecordHeader header in headers)
        {
            int keyLength = Encoding.UTF8.GetByteCount(header.Key);
            at += Varint.Write(destination[at..], keyLength);
            at += Encoding.UTF8.GetBytes(header.Key, destination[at..]);
            at += WriteNullable(destination[at..], header.Value.Span, header.ValueIsNull);
        }

        if (!messageId.IsEmpty)
        {
            destination[at++] = (byte)(RecordId.HeaderKey.Length * 2); // The key length as a varint.
            RecordId.HeaderKey.CopyTo(destination[at..]);
            at += RecordId.HeaderKey.Length;
            at += WriteNullable(destination[at..], messageId, isNull: false);
        }

        return at;
    }
}
