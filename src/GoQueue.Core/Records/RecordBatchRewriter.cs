using GoQueue.Core.Records.Compression;

namespace GoQueue.Core.Records;

/// <summary>
/// Rewrites a batch without some of its records, for compaction. Call <see cref="Begin"/>, then <see cref="Keep"/> for each retained record
/// in order, then <see cref="Build"/>. The offsets, producer fields, priority, kind, codec and leader epoch are preserved, so positions,
/// deduplication and fencing are unaffected. A batch with no records left still holds its offsets and its producer's last sequence number.
/// Reusable but not thread-safe. The owner must dispose it.
/// </summary>
public sealed class RecordBatchRewriter : IDisposable
{
    private readonly PooledBytes bytes = new(4096);
    private readonly byte[] originalHeader = new byte[RecordBatchLayout.HeaderSize];
    private long maxTimestamp;
    private int lastDelta;

    /// <summary>Records kept so far.</summary>
    public int Count { get; private set; }

    /// <summary>Starts rewriting a batch that passed <see cref="RecordBatchValidator.ValidateStored"/>.</summary>
    public void Begin(ReadOnlySpan<byte> original)
    {
        original[..RecordBatchLayout.HeaderSize].CopyTo(originalHeader);
        bytes.Truncate(0);
        bytes.Extend(RecordBatchLayout.HeaderSize);
        Count = 0;
        lastDelta = -1;
        maxTimestamp = long.MinValue;
    }

    /// <summary>Keeps a record of the current batch.</summary>
    public void Keep(in Record record)
    {
        Invariant.Check(record.OffsetDelta > lastDelta, "records are kept in their order", lastDelta + 1, record.OffsetDelta);
        record.Raw.CopyTo(bytes.Extend(record.Raw.Length));
        lastDelta = record.OffsetDelta;
        maxTimestamp = Math.Max(maxTimestamp, record.Timestamp.Value);
        Count++;
    }

    /// <summary>
    /// Builds the new batch, whose single reference the caller owns. Its maximum timestamp is that of the retained records, or the original
    /// value if there are none.
    /// </summary>
    public SharedBuffer Build()
    {
        RecordBatchHeader original = new(originalHeader);
        SharedBuffer? compressed =
            original.Compression == CompressionCodec.None || Count == 0
                ? null
                : BatchCompression.CompressAfter(
                    RecordBatchLayout.HeaderSize,
                    original.Compression,
                    bytes.Span[RecordBatchLayout.HeaderSize..]
                );
        SharedBuffer batch = compressed ?? SharedBuffer.CopyOf(bytes.Span);
        int codecBits = compressed is null ? 0 : (int)original.Compression;
        RecordBatchHeaderFields fields = new()
        {
            BaseOffset = original.BaseOffset.Value,
            LeaderEpoch = original.LeaderEpoch.Value,
            Attributes = (short)((original.Attributes & ~RecordBatchLayout.CompressionMask) | codecBits),
            LastOffsetDelta = original.LastOffsetDelta,
            BaseTimestamp = original.BaseTimestamp.Value,
            MaxTimestamp = Count == 0 ? original.MaxTimestamp.Value : maxTimestamp,
            ProducerId = original.ProducerId.Value,
            ProducerEpoch = original.ProducerEpoch,
            BaseSequence = original.BaseSequence,
            RecordCount = Count,
        };
        fields.WriteWithCrc(batch.Span);
        return batch;
    }

    public void Dispose() => bytes.Dispose();
}
