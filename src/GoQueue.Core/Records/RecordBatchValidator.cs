namespace GoQueue.Core.Records;

/// <summary>
/// Validates record batches. Every failure is an <see cref="Error"/> with the expected and actual values. A valid batch needs no
/// allocation. There are three levels:
/// <list type="bullet">
/// <item><see cref="Validate(ReadOnlySpan{byte}, int)"/>: the header and CRC of a new client batch. This is the hot path.</item>
/// <item><see cref="ValidateStored"/>: a batch from disk or from a leader, which may have been compacted.</item>
/// <item><see cref="ValidateRecords(ReadOnlySpan{byte}, RecordReadLimits)"/>: also the records, decompressed if necessary.</item>
/// </list>
/// </summary>
public static class RecordBatchValidator
{
    /// <summary>Readers hold the headers of a message in memory, and a few compressed kilobytes can contain millions.</summary>
    private const int MaxCompressedHeaders = 100_000;

    /// <summary>The headers of a compressed batch: as many as an uncompressed megabyte holds, or one per byte of a larger batch.</summary>
    private const int MaxCompressedBatchHeaders = 500_000;

    /// <summary>Validates a new data batch from a client; see <see cref="Validate(ReadOnlySpan{byte}, int, RecordBatchKinds)"/>.</summary>
    public static Error? Validate(ReadOnlySpan<byte> batch, int maxBatchBytes) => Validate(batch, maxBatchBytes, RecordBatchKinds.Data);

    /// <summary>
    /// Validates a new batch without parsing its records. The input must be exactly one batch within the size limit, with magic 2, a
    /// correct CRC, a supported codec, a known priority, no reserved bits, consecutive offsets from 0, and valid timestamps and producer
    /// fields.
    /// </summary>
    /// <param name="batch">The bytes as received. The base offset and leader epoch are ignored, because the leader overwrites them.</param>
    /// <param name="maxBatchBytes">Limit on the whole batch, header included.</param>
    public static Error? Validate(ReadOnlySpan<byte> batch, int maxBatchBytes, RecordBatchKinds accepted)
    {
        if (batch.Length > maxBatchBytes)
        {
            return new Error(ErrorCode.MessageTooLarge, $"the batch has {batch.Length} bytes; the limit is {maxBatchBytes}");
        }

        return CheckFrame(batch)
            ?? CheckAttributes(new RecordBatchHeader(batch))
            ?? CheckKind(new RecordBatchHeader(batch), accepted)
            ?? CheckFreshCounts(new RecordBatchHeader(batch))
            ?? CheckFreshStamps(new RecordBatchHeader(batch))
            ?? CheckCrc(batch);
    }

    /// <summary>
    /// Validates a batch that a leader accepted earlier. It may be of any kind. After compaction it may have fewer records than offsets, or
    /// none.
    /// </summary>
    public static Error? ValidateStored(ReadOnlySpan<byte> batch)
    {
        return CheckFrame(batch)
            ?? CheckAttributes(new RecordBatchHeader(batch))
            ?? CheckStoredCounts(new RecordBatchHeader(batch))
            ?? CheckCrc(batch);
    }

    /// <summary>
    /// Validates the records of a batch that passed <see cref="Validate(ReadOnlySpan{byte}, int)"/>: their lengths, count, offset deltas (0
    /// to count-1) and timestamps. An uncompressed batch needs no allocation. A compressed batch is decompressed into a pooled buffer, up
    /// to the limit.
    /// </summary>
    public static Error? ValidateRecords(ReadOnlySpan<byte> batch, RecordReadLimits limits) =>
        ValidateRecords(batch, limits, UnixMillis.None, 0);

    /// <summary>
    /// Validates the records, and also rejects with InvalidArgument any record whose timestamp differs from <paramref name="now"/> by more
    /// than the allowed difference.
    /// </summary>
    /// <param name="now">The current time. None accepts any timestamp.</param>
    /// <param name="ids">Collects the message ids in the same pass. Null if they are not needed.</param>
    public static Error? ValidateRecords(
        ReadOnlySpan<byte> batch,
        RecordReadLimits limits,
        UnixMillis now,
        long maxDifferenceMillis,
        BatchIds? ids = null
    ) => ValidateRecords(batch, limits, now, maxDifferenceMillis, ids, mayBeTargeted: true);

    /// <summary>Validates the records, their timestamps and their attributes.</summary>
    /// <param name="mayBeTargeted">False for a client's batch, which must not pass for a <see cref="TargetedBatch"/>.</param>
    public static Error? ValidateRecords(
        ReadOnlySpan<byte> batch,
        RecordReadLimits limits,
        UnixMillis now,
        long maxDifferenceMillis,
        BatchIds? ids,
        bool mayBeTargeted
    ) => ValidateRecords(batch, limits, now, maxDifferenceMillis, ids, mayBeTargeted, out _);

    /// <summary>Validates the records, and reports whether any of them has a TTL header.</summary>
    public static Error? ValidateRecords(
        ReadOnlySpan<byte> batch,
        RecordReadLimits limits,
        UnixMillis now,
        long maxDifferenceMillis,
        BatchIds? ids,
        bool mayBeTargeted,
        out bool hasTtl
    )
    {
        hasTtl = false;
        using RecordBatchReader reader = RecordBatchReader.Open(batch, limits, out Error? error);
        return error ?? CheckFreshRecords(reader, now, maxDifferenceMillis, ids, mayBeTargeted, ref hasTtl);
    }

    /// <summary>Validates the size, magic and length field. All other checks and the record readers rely on these.</summary>
    internal static Error? CheckFrame(ReadOnlySpan<byte> batch)
    {
        if (batch.Length < RecordBatchLayout.HeaderSize)
        {
            return Corrupt($"a batch must have at least {RecordBatchLayout.HeaderSize} bytes, not {batch.Length}");
        }

        RecordBatchHeader header = new(batch);
        if (header.Magic != RecordBatchLayout.CurrentMagic)
        {
            return new Error(
                ErrorCode.UnsupportedBatchVersion,
                $"the batch has magic {header.Magic}, only {RecordBatchLayout.CurrentMagic} is accepted"
            );
        }

        if (header.TotalSize != batch.Length)
        {
            return Corrupt($"the length field declares a batch of {header.TotalSize} bytes, but the batch has {batch.Length}");
        }

        return null;
    }

    internal static Error? CheckAttributes(RecordBatchHeader header)
    {
        if (header.Compression > CompressionCodec.Zstd)
        {
            return new Error(
                ErrorCode.UnsupportedCompression,
                $"compression codec {(int)header.Compression} is not supported; use none (0), gzip (1), snappy (2), lz4 (3) or zstd (4)"
            );
        }

        if (((ushort)header.Attributes & RecordBatchLayout.ReservedMask) != 0)
        {
            return Corrupt(
                $"attributes 0x{(ushort)header.Attributes:x4} set bits that must be zero (mask 0x{RecordBatchLayout.ReservedMask:x4})"
            );
        }

        return header.Lane > PriorityLane.Background
            ? Corrupt($"priority lane {(int)header.Lane} does not exist; lanes are 0 to {(int)PriorityLane.Background}")
            : null;
    }

    internal static Error? CheckStoredCounts(RecordBatchHeader header)
    {
        if (header.LastOffsetDelta < 0)
        {
            return Corrupt($"the last offset delta is {header.LastOffsetDelta}; it must be 0 or more");
        }

        // Compaction removes records and keeps the offsets, so the count is at most what the offsets span.
        if (header.RecordCount < 0 || header.RecordCount > header.LastOffsetDelta + 1L)
        {
            return Corrupt($"{header.RecordCount} records do not fit the {header.LastOffsetDelta + 1L} offsets of the batch");
        }

        return CheckCountFitsSize(header);
    }

    private static Error? CheckKind(RecordBatchHeader header, RecordBatchKinds accepted)
    {
        if (header.IsControl && (accepted & RecordBatchKinds.Control) == 0)
        {
            return new Error(ErrorCode.InvalidArgument, "control batches are written by brokers only; clear attributes bit 5");
        }

        if (header.IsTransactional && (accepted & RecordBatchKinds.Transactional) == 0)
        {
            return new Error(
                ErrorCode.InvalidArgument,
                "the batch is transactional (attributes bit 4), but this request does not accept transactions"
            );
        }

        return header.HasLogAppendTime
            ? new Error(ErrorCode.InvalidArgument, "append time (attributes bit 3) is set by brokers only; clients send create time")
            : null;
    }

    private static Error? CheckFreshCounts(RecordBatchHeader header)
    {
        if (header.RecordCount < 1)
        {
            return Corrupt($"the batch declares {header.RecordCount} records; at least one is required");
        }

        if (header.LastOffsetDelta != header.RecordCount - 1)
        {
            return Corrupt(
                $"the last offset delta is {header.LastOffsetDelta}, {header.RecordCount} records need {header.RecordCount - 1}"
            );
        }

        return CheckCountFitsSize(header);
    }

    /// <summary>Rejects an impossible record count before any loop uses it. An uncompressed record has at least seven bytes.</summary>
    private static Error? CheckCountFitsSize(RecordBatchHeader header)
    {
        long recordBytes = header.TotalSize - RecordBatchLayout.HeaderSize;
        return header.Compression == CompressionCodec.None && header.RecordCount > recordBytes / RecordFrame.MinSize
            ? Corrupt($"{header.RecordCount} records do not fit into {recordBytes} bytes")
            : null;
    }

    private static Error? CheckFreshStamps(RecordBatchHeader header)
    {
        if (header.BaseTimestamp.Value < 0 || header.MaxTimestamp.Value < 0)
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"base and max timestamp are {header.BaseTimestamp} and {header.MaxTimestamp}, both must be 0 or later"
            );
        }

        if (header.ProducerId.Value < ProducerId.None.Value)
        {
            return new Error(ErrorCode.InvalidArgument, $"producer id {header.ProducerId} is invalid; use -1 for none");
        }

        // Without a producer id, the epoch and sequence are ignored; some clients send zeros. In a transaction, the leader may assign the
        // sequence.
        if (!header.ProducerId.IsNone && (header.ProducerEpoch < 0 || header.BaseSequence < (header.IsTransactional ? -1 : 0)))
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"producer {header.ProducerId} sent epoch {header.ProducerEpoch} and base sequence {header.BaseSequence}, both must be 0 or more"
            );
        }

        return null;
    }

    private static Error? CheckCrc(ReadOnlySpan<byte> batch)
    {
        uint expected = new RecordBatchHeader(batch).Crc;
        uint seen = Crc32C.Compute(RecordBatchHeader.CrcCovered(batch));
        return seen == expected ? null : Corrupt($"the batch declares CRC-32C 0x{expected:x8}, but the computed value is 0x{seen:x8}");
    }

    private static Error? CheckFreshRecords(
        scoped in RecordBatchReader reader,
        UnixMillis now,
        long maxDifferenceMillis,
        BatchIds? ids,
        bool mayBeTargeted,
        ref bool hasTtl
    )
    {
        int index = 0;
        long maxTimestamp = long.MinValue;
        bool needsTtlConversion = false;
        bool limitsHeaders = !mayBeTargeted && reader.Header.Compression != CompressionCodec.None;
        int maxHeaders = Math.Max(MaxCompressedBatchHeaders, reader.Header.BatchLength);
        long headers = 0;
        foreach (Record record in reader)
        {
            if (record.OffsetDelta != index)
            {
                return Corrupt(
                    $"record {index} has offset delta {record.OffsetDelta}; the deltas of a new batch must count from 0 without gaps"
                );
            }

            if (record.Timestamp.Value < 0)
            {
                return Corrupt($"record {index} has timestamp {record.Timestamp}, it must be 0 or later");
            }

            if (!now.IsNone && Math.Abs(record.Timestamp.Value - now.Value) > maxDifferenceMillis)
            {
                return new Error(
                    ErrorCode.InvalidArgument,
                    $"record {index} has timestamp {record.Timestamp} and the server time is {now}; the topic allows a difference "
                        + $"of {maxDifferenceMillis} ms. Timestamps are milliseconds since 1970"
                );
            }

            if ((record.Attributes & TargetedBatch.TargetedBit) != 0 && !mayBeTargeted)
            {
                return new Error(ErrorCode.InvalidArgument, $"record {index} sets attribute bit 0, which only brokers set; clients send 0");
            }

            if (record.Headers.Count > MaxCompressedHeaders && limitsHeaders)
            {
                return new Error(ErrorCode.MessageTooLarge, $"record {index} has more than {MaxCompressedHeaders} headers");
            }

            headers += record.Headers.Count;
            if (headers > maxHeaders && limitsHeaders)
            {
                return new Error(
                    ErrorCode.MessageTooLarge,
                    $"the compressed batch has more than {maxHeaders} headers; send smaller batches"
                );
            }

            if (ids is not null && ids.Add(record) is { } badId)
            {
                return badId;
            }

            if (record.Headers.Count > 0 && TtlHeader.Validate(record.Headers, ref hasTtl, ref needsTtlConversion) is { } badTtl)
            {
                return badTtl;
            }

            if (AttemptLimit.Validate(record.Headers) is { } badLimit)
            {
                return badLimit;
            }

            maxTimestamp = Math.Max(maxTimestamp, record.Timestamp.Value);
            index++;
        }

        if (maxTimestamp != reader.Header.MaxTimestamp.Value)
        {
            return Corrupt($"the max timestamp is {reader.Header.MaxTimestamp}, the latest record has {maxTimestamp}");
        }

        return needsTtlConversion ? TtlHeader.NeedsConversion : null;
    }

    internal static Error Corrupt(string detail) => new(ErrorCode.CorruptBatch, detail);
}
