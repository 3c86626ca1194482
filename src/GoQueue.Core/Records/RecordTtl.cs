using System.Buffers.Text;

namespace GoQueue.Core.Records;

/// <summary>
/// The time to live (TTL) of a record. The header <c>goqueue-ttl-ms</c> holds decimal milliseconds, counted from the record's timestamp.
/// Code that decodes records for a consumer skips expired ones. The log keeps them until retention or compaction removes them.
/// </summary>
public static class RecordTtl
{
    /// <summary>Name of the header.</summary>
    public const string HeaderName = "goqueue-ttl-ms";

    /// <summary>
    /// Returns the record as a consumer should see it, or false if it has expired. In a compacted topic, an expired record with a key
    /// appears as a tombstone, so that an older value of the key that is still in the log does not take effect again.
    /// </summary>
    public static bool TryShow(Record record, UnixMillis now, bool isCompacted, out Record shown)
    {
        bool isExpired = IsExpired(record, now);
        bool isTombstone = isExpired && isCompacted && !record.KeyIsNull;
        shown = isTombstone ? record.AsTombstone() : record;
        return !isExpired || isTombstone;
    }

    /// <summary>
    /// Returns true if the record's TTL has expired. A TTL that is not a non-negative decimal number is ignored. Does not allocate.
    /// </summary>
    public static bool IsExpired(in Record record, UnixMillis now)
    {
        return TryGet(record, out long ttlMillis) && !record.Timestamp.IsNone && ttlMillis <= now.Value - record.Timestamp.Value;
    }

    /// <summary>The record's time to live in milliseconds; false when it has none.</summary>
    public static bool TryGet(in Record record, out long ttlMillis)
    {
        ttlMillis = 0;
        return record.Headers.Count > 0
            && record.Headers.TryGetLast("goqueue-ttl-ms"u8, out RecordHeaderView header)
            && Utf8Parser.TryParse(header.Value, out ttlMillis, out int consumed)
            && consumed == header.Value.Length
            && ttlMillis >= 0;
    }

    /// <summary>Returns false if no record of the batch can have a TTL. Does not decode the batch.</summary>
    public static bool MayBeIn(ReadOnlySpan<byte> batch)
    {
        RecordBatchHeader header = new(batch);
        return !header.IsControl && (header.Compression != CompressionCodec.None || batch.IndexOf("goqueue-ttl-ms"u8) >= 0);
    }
}
